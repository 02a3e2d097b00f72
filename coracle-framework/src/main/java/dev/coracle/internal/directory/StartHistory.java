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
 * The starts of a data directory, which tell the directory from its copies: neither knows the other's later starts. The upper
 * half of an id counts the starts from an arbitrary value, and the lower half is random.
 *
 * <p>The last ones are in the file {@code starts}, which is overwritten in place, so that a start needs no room on the disk.
 * Its first two places are written in turn; older versions know only these. As they share a physical block, which a crash may
 * damage as a whole, a third place in the next block repeats each write after it is synced.
 *
 * @param generation how often the file was written; the place with the higher one counts
 * @param admitted how many of the ids are known to have been let in by another member, or are older than one that was
 * @param ids the oldest first, at most {@value #MOST}
 */
public record StartHistory(long generation, int admitted, List<Long> ids) {
    static final String NAME = "starts";

    static final int MOST = 32;

    /**
     * How many ids that perhaps nobody knows are kept at least. More of them do not supplant those that others know: a
     * member that fails at each start must not forget by which start the others remember it.
     */
    private static final int MAX_UNKNOWN = 8;

    /** How far back a start counts as forgotten; not far, since the ids of older versions are random in both halves. */
    private static final int MAX_FORGOTTEN = 1 << 20;

    private static final long COUNT_UNIT = 1L << Integer.SIZE;
    private static final int SPARE_POSITION = 4_096;
    private static final int PLACE_BYTES = 512;
    private static final int CHECKSUM_BYTES = Integer.BYTES;
    private static final StartHistory EMPTY = new StartHistory(0, 0, List.of());

    /** What is in a directory; empty if there is nothing, or nothing whole. */
    static StartHistory read(Disk disk, Path directory) throws IOException {
        Path path = directory.resolve(NAME);
        if (!disk.exists(path)) {
            return EMPTY;
        }
        StartHistory newest = EMPTY;
        try (DiskFile file = disk.open(path, Disk.Mode.READ)) {
            for (int position : new int[] {0, PLACE_BYTES, SPARE_POSITION}) {
                ByteBuffer bytes = ByteBuffer.allocate(PLACE_BYTES);
                if (file.read(bytes, position) == PLACE_BYTES) {
                    StartHistory found = decode(bytes.flip());
                    newest = found.generation > newest.generation ? found : newest;
                }
            }
        }
        return newest;
    }

    /** Writes this to a directory, durably. */
    void write(Disk disk, Path directory) throws IOException {
        Path path = directory.resolve(NAME);
        boolean there = disk.exists(path);
        try (DiskFile file = disk.open(path, there ? Disk.Mode.WRITE : Disk.Mode.CREATE_NEW)) {
            file.write(encode(), generation % 2 * PLACE_BYTES);
            file.sync();
            file.write(encode(), SPARE_POSITION);
            file.sync();
        }
        if (!there) {
            disk.syncDirectory(directory);
        }
    }

    /** The id of the next start. */
    long nextId(long random) {
        return ids.isEmpty()
                ? random
                : ((ids.get(ids.size() - 1) + COUNT_UNIT) & -COUNT_UNIT) | (random & (COUNT_UNIT - 1));
    }

    /** Tells whether a start may belong to a history: it is among the ids, or so old that it had to make room. */
    public static boolean mayInclude(List<Long> ids, long start) {
        int age = (int) (ids.get(0) >>> Integer.SIZE) - (int) (start >>> Integer.SIZE);
        return ids.contains(start) || (ids.size() == MOST && age > 0 && age <= MAX_FORGOTTEN);
    }

    /** This, with one more start. */
    StartHistory with(long start) {
        List<Long> more = new ArrayList<>(ids);
        more.add(start);
        int known = admitted;
        if (more.size() > MOST) {
            boolean manyUnknown = more.size() - known > MAX_UNKNOWN;
            // The first unknown ones stay: a member may have let one in just before a crash.
            more.remove(manyUnknown ? known + MAX_UNKNOWN / 2 : 0);
            known -= manyUnknown ? 0 : 1;
        }
        return new StartHistory(generation + 1, known, List.copyOf(more));
    }

    /** This, now that another member has let the last start in. */
    StartHistory withAdmitted() {
        return new StartHistory(generation + 1, ids.size(), ids);
    }

    private ByteBuffer encode() {
        ByteBuffer bytes = ByteBuffer.allocate(PLACE_BYTES);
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
        if (admitted < 0 || admitted > count || count > MOST) {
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
        checksum.update(bytes.slice(CHECKSUM_BYTES, PLACE_BYTES - CHECKSUM_BYTES));
        return (int) checksum.getValue();
    }
}
