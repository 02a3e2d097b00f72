package dev.coracle.internal.state.directory;

import dev.coracle.node.Disk;
import dev.coracle.node.StorageException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A persistent flag in a data directory, stored as an empty file named {@code NAME} or {@code NAME.VALUE}. Changing the
 * value is a rename, so it is atomic and needs no free disk space. A separate file is used because older versions
 * ignore it, whereas they would drop an unknown line when they rewrite the cluster file.
 *
 * <p>The caller must serialize changes. Reading the value never blocks.
 */
final class PersistentFlagFile {
    /** The disk, or null for an in-memory member. */
    private final @Nullable Disk disk;

    private final Path directory;
    private final String name;
    private volatile @Nullable String value;

    PersistentFlagFile(@Nullable Disk disk, Path directory, String name) {
        this.disk = disk;
        this.directory = directory;
        this.name = name;
    }

    /** Loads this flag's value from the given file name. Does nothing if that is not the name of this flag's file. */
    void recognize(String fileName) {
        if (fileName.equals(name)) {
            value = "";
        } else if (fileName.startsWith(name + ".")) {
            value = fileName.substring(name.length() + 1);
        }
    }

    /** Returns the marker's value, which is null if the marker is not set, and empty if it is set without a value. */
    @Nullable
    String value() {
        return value;
    }

    /** Sets the marker durably, or removes it if the value is null. */
    void set(@Nullable String newValue) throws StorageException {
        String old = value;
        if (disk != null && !Objects.equals(old, newValue)) {
            try {
                if (newValue == null) {
                    disk.delete(path(old));
                } else if (old == null) {
                    disk.open(path(newValue), Disk.Mode.CREATE_OR_TRUNCATE).close();
                } else {
                    disk.rename(path(old), path(newValue));
                }
                disk.syncDirectory(directory);
            } catch (IOException e) {
                throw ClusterIdentityFile.ioFailure(newValue == null ? "delete" : "write", path(old), e);
            }
        }
        value = newValue;
    }

    private Path path(@Nullable String suffix) {
        return directory.resolve(suffix == null || suffix.isEmpty() ? name : name + "." + suffix);
    }
}
