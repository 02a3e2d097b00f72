package dev.coracle.internal.state.directory;

import dev.coracle.internal.foundation.bytes.Checksums;
import dev.coracle.node.Disk;
import dev.coracle.node.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * The IDs of a node's most recent starts, as recorded in its data directory. Other members use these IDs to detect a
 * node that runs from a copy of the directory, because the copy lacks all later starts. The upper 32 bits of a start ID
 * are a counter with an arbitrary initial value, and the lower 32 bits are random.
 *
 * <p>The history is stored in the file {@code starts}, which is overwritten in place so that a start needs no free disk
 * space. The file has three slots, each of which can hold the whole history. Writes alternate between the first two
 * slots, which are the only ones that older versions know. These two slots share a disk block, so a crash could corrupt
 * both. Each synced write is therefore repeated in the third slot, which is in the next block.
 *
 * @param generation the number of writes so far. The slot with the highest generation is the current one
 * @param admitted the length of the prefix of {@code ids} that ends with the last start that another member is known to
 *     have accepted
 * @param ids the start IDs, oldest first, and at most {@value #MAX_STARTS}
 */
public record NodeStartHistory(long generation, int admitted, List<Long> ids) {
    static final String NAME = "starts";

    static final int MAX_STARTS = 32;

    /**
     * The maximum number of unconfirmed startups in the history. A startup is confirmed once another member is known to
     * have seen it. Without this limit, a crash loop would fill the history, and evict the last startup that the other
     * members remember.
     */
    private static final int MAX_UNKNOWN = 8;

    /**
     * The number of startups before the oldest recorded one that are presumed to have been evicted from this history. A
     * startup ID with an even lower counter is assumed to come from a different history. The number is small, so that
     * the fully random IDs of older versions rarely fall into this range.
     */
    private static final int MAX_EVICTED_AGE = 1 << 20;

    private static final long COUNT_UNIT = 1L << Integer.SIZE;
    private static final int SPARE_POSITION = 4_096;
    private static final int SLOT_BYTES = 512;
    private static final int CHECKSUM_BYTES = Integer.BYTES;
    private static final NodeStartHistory EMPTY = new NodeStartHistory(0, 0, List.of());

    /**
     * Reads the start history from a data directory. Returns an empty history if the file is missing, or if all copies
     * of the history in the file are corrupt.
     */
    static NodeStartHistory read(Disk disk, Path directory) throws IOException {
        Path path = directory.resolve(NAME);
        if (!disk.exists(path)) {
            return EMPTY;
        }
        NodeStartHistory newest = EMPTY;
        try (DiskFile file = disk.open(path, Disk.Mode.READ)) {
            for (int position : new int[] {0, SLOT_BYTES, SPARE_POSITION}) {
                NodeStartHistory found = readSlot(file, position);
                newest = found.generation > newest.generation ? found : newest;
            }
        }
        return newest;
    }

    /**
     * Returns whether the start history was probably last written by an older Coracle version. The file holds three
     * copies of the history, and older versions do not update the third, so this method checks whether that copy is
     * outdated. A crash during a write can cause a false positive.
     */
    static boolean wasLastWrittenByOlderVersion(Disk disk, Path directory) throws IOException {
        long newest = read(disk, directory).generation;
        if (newest == 0) {
            return false;
        }
        try (DiskFile file = disk.open(directory.resolve(NAME), Disk.Mode.READ)) {
            return readSlot(file, SPARE_POSITION).generation < newest;
        }
    }

    private static NodeStartHistory readSlot(DiskFile file, int position) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(SLOT_BYTES);
        return file.read(bytes, position) == SLOT_BYTES ? decode(bytes.flip()) : EMPTY;
    }

    /** Durably writes this history to a directory. */
    void write(Disk disk, Path directory) throws IOException {
        Path path = directory.resolve(NAME);
        boolean exists = disk.exists(path);
        try (DiskFile file = disk.open(path, exists ? Disk.Mode.WRITE : Disk.Mode.CREATE_NEW)) {
            file.write(encode(), generation % 2 * SLOT_BYTES);
            file.sync();
            file.write(encode(), SPARE_POSITION);
            file.sync();
        }
        if (!exists) {
            disk.syncDirectory(directory);
        }
    }

    /**
     * Returns the ID for the node's next start. Its upper half is the previous start's counter plus one, and its lower
     * half comes from {@code random}. If the history is empty, the ID is {@code random} itself.
     */
    long nextId(long random) {
        return ids.isEmpty()
                ? random
                : ((ids.get(ids.size() - 1) + COUNT_UNIT) & -COUNT_UNIT) | (random & (COUNT_UNIT - 1));
    }

    /**
     * Returns whether the given startup ID may belong to the node whose recent startups are {@code ids}. This is true
     * if the ID is in that list, or is old enough to have been evicted from it.
     */
    public static boolean mayInclude(List<Long> ids, long start) {
        int age = (int) (ids.get(0) >>> Integer.SIZE) - (int) (start >>> Integer.SIZE);
        return ids.contains(start) || (ids.size() == MAX_STARTS && age > 0 && age <= MAX_EVICTED_AGE);
    }

    /** Returns a copy of this history that also contains the ID of a new start of the node. */
    NodeStartHistory with(long start) {
        List<Long> updated = new ArrayList<>(ids);
        updated.add(start);
        int known = admitted;
        if (updated.size() > MAX_STARTS) {
            boolean manyUnknown = updated.size() - known > MAX_UNKNOWN;
            // Evict the oldest start, unless many starts are unconfirmed (not known to have been seen by another
            // member). In that case, evict one from the middle of the unconfirmed starts. The oldest unconfirmed starts
            // are kept, because another member may have seen one just before this node crashed.
            updated.remove(manyUnknown ? known + MAX_UNKNOWN / 2 : 0);
            known -= manyUnknown ? 0 : 1;
        }
        return new NodeStartHistory(generation + 1, known, List.copyOf(updated));
    }

    /** Returns a copy of this history in which the node's latest start is marked as accepted by another member. */
    NodeStartHistory withAdmitted() {
        return new NodeStartHistory(generation + 1, ids.size(), ids);
    }

    private ByteBuffer encode() {
        ByteBuffer bytes = ByteBuffer.allocate(SLOT_BYTES);
        bytes.putInt(0).putLong(generation).putInt(admitted).putInt(ids.size());
        ids.forEach(bytes::putLong);
        return bytes.putInt(0, checksum(bytes)).clear();
    }

    private static NodeStartHistory decode(ByteBuffer bytes) {
        if (bytes.getInt() != checksum(bytes)) {
            return EMPTY;
        }
        long generation = bytes.getLong();
        int admitted = bytes.getInt();
        int count = bytes.getInt();
        if (admitted < 0 || admitted > count || count > MAX_STARTS) {
            return EMPTY;
        }
        List<Long> ids = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            ids.add(bytes.getLong());
        }
        return new NodeStartHistory(generation, admitted, List.copyOf(ids));
    }

    private static int checksum(ByteBuffer bytes) {
        return Checksums.of(bytes, CHECKSUM_BYTES, SLOT_BYTES - CHECKSUM_BYTES);
    }
}
