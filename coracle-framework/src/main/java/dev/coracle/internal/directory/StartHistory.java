package dev.coracle.internal.directory;

import dev.coracle.node.Disk;
import dev.coracle.node.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * The IDs of a data directory's latest starts. They distinguish the directory from its copies, since neither has the
 * other's later starts. The upper half of a start's ID is a counter with an arbitrary initial value, and the lower half
 * is random.
 *
 * <p>The file {@code starts} is overwritten in place, so that a start needs no free disk space. Its first two slots are
 * written alternately, and older versions know only these. They share a physical block, which a crash may corrupt as a
 * whole. After each write has been synced, it is therefore repeated in a third slot in the next block.
 *
 * @param generation the number of writes; the slot with the highest generation is the current one
 * @param admitted the number of IDs up to and including the last start that another member is known to have admitted
 * @param ids the start IDs, oldest first, and at most {@value #MAX_STARTS}
 */
public record StartHistory(long generation, int admitted, List<Long> ids) {
    static final String NAME = "starts";

    static final int MAX_STARTS = 32;

    /**
     * The number of history entries reserved for starts that no other member is known to have admitted. Further such
     * starts do not evict admitted ones, because a member in a crash loop must keep the start that the others remember.
     */
    private static final int MAX_UNKNOWN = 8;

    /**
     * The maximum distance from the oldest recorded start at which a missing start counts as evicted. It is small
     * relative to the ID range, because the IDs of older versions are entirely random.
     */
    private static final int MAX_EVICTED_AGE = 1 << 20;

    private static final long COUNT_UNIT = 1L << Integer.SIZE;
    private static final int SPARE_POSITION = 4_096;
    private static final int SLOT_BYTES = 512;
    private static final int CHECKSUM_BYTES = Integer.BYTES;
    private static final StartHistory EMPTY = new StartHistory(0, 0, List.of());

    /** Reads a directory's history; empty if the file is missing or has no intact slot. */
    static StartHistory read(Disk disk, Path directory) throws IOException {
        Path path = directory.resolve(NAME);
        if (!disk.exists(path)) {
            return EMPTY;
        }
        StartHistory newest = EMPTY;
        try (DiskFile file = disk.open(path, Disk.Mode.READ)) {
            for (int position : new int[] {0, SLOT_BYTES, SPARE_POSITION}) {
                StartHistory found = readSlot(file, position);
                newest = found.generation > newest.generation ? found : newest;
            }
        }
        return newest;
    }

    /** Returns whether the last write skipped the third slot, as older versions do. A crash can have the same effect. */
    static boolean wasLastWrittenByOlderVersion(Disk disk, Path directory) throws IOException {
        long newest = read(disk, directory).generation;
        if (newest == 0) {
            return false;
        }
        try (DiskFile file = disk.open(directory.resolve(NAME), Disk.Mode.READ)) {
            return readSlot(file, SPARE_POSITION).generation < newest;
        }
    }

    private static StartHistory readSlot(DiskFile file, int position) throws IOException {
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

    /** Returns the ID for the next start. */
    long nextId(long random) {
        return ids.isEmpty()
                ? random
                : ((ids.get(ids.size() - 1) + COUNT_UNIT) & -COUNT_UNIT) | (random & (COUNT_UNIT - 1));
    }

    /**
     * Returns whether a start may belong to a history, because it is among the IDs or is old enough to have been
     * evicted.
     */
    public static boolean mayInclude(List<Long> ids, long start) {
        int age = (int) (ids.get(0) >>> Integer.SIZE) - (int) (start >>> Integer.SIZE);
        return ids.contains(start) || (ids.size() == MAX_STARTS && age > 0 && age <= MAX_EVICTED_AGE);
    }

    /** Returns a copy with one more start. */
    StartHistory with(long start) {
        List<Long> updated = new ArrayList<>(ids);
        updated.add(start);
        int known = admitted;
        if (updated.size() > MAX_STARTS) {
            boolean manyUnknown = updated.size() - known > MAX_UNKNOWN;
            // Keep the oldest unknown starts: a member may have admitted one just before a crash.
            updated.remove(manyUnknown ? known + MAX_UNKNOWN / 2 : 0);
            known -= manyUnknown ? 0 : 1;
        }
        return new StartHistory(generation + 1, known, List.copyOf(updated));
    }

    /** Returns a copy in which the latest start is admitted. */
    StartHistory withAdmitted() {
        return new StartHistory(generation + 1, ids.size(), ids);
    }

    private ByteBuffer encode() {
        ByteBuffer bytes = ByteBuffer.allocate(SLOT_BYTES);
        bytes.putInt(0).putLong(generation).putInt(admitted).putInt(ids.size());
        ids.forEach(bytes::putLong);
        return bytes.putInt(0, checksum(bytes)).clear();
    }

    private static StartHistory decode(ByteBuffer bytes) {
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
        return new StartHistory(generation, admitted, List.copyOf(ids));
    }

    private static int checksum(ByteBuffer bytes) {
        CRC32C checksum = new CRC32C();
        checksum.update(bytes.slice(CHECKSUM_BYTES, SLOT_BYTES - CHECKSUM_BYTES));
        return (int) checksum.getValue();
    }
}
