package dev.coracle.internal.state.directory;

import dev.coracle.internal.foundation.base.FrameworkLogging;
import dev.coracle.node.Disk;
import dev.coracle.node.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads and atomically replaces a file in the data directory that records the application's schemas. */
public record SchemaFileIo(Disk disk, Path directory, String name) {
    private static final Logger LOG = LoggerFactory.getLogger(FrameworkLogging.NAME);

    /** The maximum file size, which is far more than any application's schema needs. */
    private static final int MAX_BYTES = 16 << 20;

    /**
     * Returns the file {@code PREFIX-TYPE}, for a host's groups of one type. Capital letters and dots in the type's name
     * are escaped, because a file system may ignore case, and a name that ends in {@code .tmp} would clash with another
     * type's temporary file.
     */
    public static SchemaFileIo ofType(Disk disk, Path directory, String prefix, String type) {
        String escaped =
                type.replaceAll("[A-Z]", "!$0").toLowerCase(Locale.ROOT).replace('.', '+');
        return new SchemaFileIo(disk, directory, prefix + "-" + escaped);
    }

    public Path path() {
        return directory.resolve(name);
    }

    /** Returns the file's content, or null if the file does not exist. */
    public byte @Nullable [] read() throws IOException {
        if (!disk.exists(path())) {
            return null;
        }
        try (DiskFile file = disk.open(path(), Disk.Mode.READ)) {
            ByteBuffer bytes = ByteBuffer.allocate((int) Math.min(file.size(), MAX_BYTES));
            file.read(bytes, 0);
            return bytes.array();
        }
    }

    /**
     * Replaces the file's content, and returns whether that has succeeded. A failure is only logged, because the file
     * serves only to detect schema changes at the next start.
     */
    public boolean write(byte[] bytes) {
        try {
            writeOrThrow(bytes);
            return true;
        } catch (IOException e) {
            LOG.warn(
                    "{} cannot be written, so the next start may miss a change of record types: {}",
                    path(),
                    e.toString());
            return false;
        }
    }

    void writeOrThrow(byte[] bytes) throws IOException {
        Path temporary = directory.resolve(name + ".tmp");
        if (!disk.exists(directory)) {
            disk.createDurably(directory);
        }
        try (DiskFile file = disk.open(temporary, Disk.Mode.CREATE_OR_TRUNCATE)) {
            file.write(ByteBuffer.wrap(bytes), 0);
            file.sync();
        }
        disk.rename(temporary, path());
        disk.syncDirectory(directory);
    }
}
