package dev.coracle.testkit.internal.application;

import dev.coracle.node.Disk;
import dev.coracle.node.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Manages the files of a simulated storage engine that works like an LSM store. There are immutable table files, and
 * one manifest file that lists the tables. The manifest is overwritten in place. No file is ever synced. The newest
 * table holds the state machine's whole state, but loading fails unless all listed tables are intact.
 */
public final class SimulatedLsmStorage {
    public static final String MANIFEST = "MANIFEST";
    public static final String TABLES = "tables";

    private static final int BLOCK_BYTES = 512;

    /** Thrown when a file of this simulated storage engine no longer has the content that was written to it. */
    static final class DamagedException extends IOException {
        private static final long serialVersionUID = 1L;

        DamagedException(Path file) {
            super("the engine's file " + file + " is damaged");
        }
    }

    private final Disk disk;
    private final Path directory;
    private final SplittableRandom random;

    /**
     * Maps the number in the name of each table file to that file's checksum. Contains only the tables that the
     * manifest lists, ordered from oldest to newest.
     */
    private final Map<Integer, Integer> live = new LinkedHashMap<>();

    SimulatedLsmStorage(Disk disk, Path directory, SplittableRandom random) {
        this.disk = disk;
        this.directory = directory;
        this.random = random;
    }

    static boolean isTable(String file) {
        return file.startsWith(TABLES + "/");
    }

    /**
     * Verifies the checksums of all table files, and returns the serialized state that the newest table holds. Returns
     * null if the storage engine's directory is empty.
     */
    byte @Nullable [] load() throws IOException {
        if (disk.list(directory).isEmpty()) {
            return null;
        }
        ByteBuffer manifest = ByteBuffer.wrap(read(directory.resolve(MANIFEST)));
        byte[] newest = null;
        while (manifest.remaining() >= 2 * Integer.BYTES) {
            int number = manifest.getInt();
            newest = read(table(directory, number));
            if (checksum(newest) != manifest.getInt()) {
                throw new DamagedException(table(directory, number));
            }
            live.put(number, checksum(newest));
        }
        if (newest == null) {
            throw new DamagedException(directory.resolve(MANIFEST));
        }
        ByteBuffer table = ByteBuffer.wrap(newest);
        byte[] state = new byte[table.getInt()];
        table.get(state);
        return state;
    }

    /**
     * Writes the state machine's serialized state to a new table file. If {@code mayCompact} is true, sometimes deletes
     * all older table files. The names of deleted files are reused on purpose, so that files with different contents
     * often have the same name and size.
     */
    void flush(byte[] state, boolean mayCompact) throws IOException {
        int number = 1;
        while (live.containsKey(number)) {
            number++;
        }
        byte[] bytes = new byte[((Integer.BYTES + state.length) / BLOCK_BYTES + 1 + random.nextInt(2)) * BLOCK_BYTES];
        random.nextBytes(bytes);
        ByteBuffer.wrap(bytes).putInt(state.length).put(state);
        disk.createDirectories(directory.resolve(TABLES));
        if (disk.exists(table(directory, number))) {
            disk.delete(table(directory, number));
        }
        write(table(directory, number), bytes);
        if (mayCompact && live.size() > random.nextInt(12)) {
            Integer[] compacted = live.keySet().toArray(Integer[]::new);
            for (int old : compacted) {
                live.remove(old);
                disk.delete(table(directory, old));
            }
        }
        live.put(number, checksum(bytes));
        ByteBuffer manifest = ByteBuffer.allocate(live.size() * 2 * Integer.BYTES);
        live.forEach((each, checksum) -> manifest.putInt(each).putInt(checksum));
        write(directory.resolve(MANIFEST), manifest.array());
    }

    /** Hard-links the table files into a new directory, or copies them if the disk does not support links. */
    void linkInto(Path target) throws IOException {
        disk.createDirectories(target.resolve(TABLES));
        for (int number : live.keySet()) {
            link(table(directory, number), table(target, number));
        }
    }

    /**
     * Imitates a faulty storage engine by hard-linking the manifest into a checkpoint instead of copying it. The
     * manifest is later overwritten in place, which then also changes the checkpoint.
     */
    void linkManifestInto(Path target) throws IOException {
        link(directory.resolve(MANIFEST), target.resolve(MANIFEST));
    }

    private void link(Path file, Path name) throws IOException {
        try {
            disk.link(file, name);
        } catch (IOException e) {
            write(name, read(file));
        }
    }

    void copyManifestInto(Path target) throws IOException {
        write(target.resolve(MANIFEST), read(directory.resolve(MANIFEST)));
    }

    private static Path table(Path root, int number) {
        return root.resolve(TABLES + "/" + number + ".table");
    }

    private static int checksum(byte[] bytes) {
        CRC32C checksum = new CRC32C();
        checksum.update(bytes);
        return (int) checksum.getValue();
    }

    private byte[] read(Path path) throws IOException {
        try (DiskFile file = disk.open(path, Disk.Mode.READ)) {
            ByteBuffer bytes = ByteBuffer.allocate((int) file.size());
            file.read(bytes, 0);
            return bytes.array();
        }
    }

    private void write(Path path, byte[] bytes) throws IOException {
        try (DiskFile file = disk.open(path, Disk.Mode.CREATE_OR_TRUNCATE)) {
            file.write(ByteBuffer.wrap(bytes), 0);
        }
    }
}
