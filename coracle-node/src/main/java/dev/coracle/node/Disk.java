package dev.coracle.node;

import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The file operations that a log and its snapshots need, and nothing else; a path is only a name here. May be used by
 * several threads, each file by one at a time unless said otherwise.
 */
public interface Disk {
    /** How a file is opened. */
    enum Mode {
        /** An existing file, to be read. */
        READ,
        /** An existing file, to be read and written. */
        WRITE,
        /** A file to be read and written that must not exist before. */
        CREATE_NEW,
        /** A file to be read and written, emptied if it exists. */
        CREATE_OR_TRUNCATE
    }

    /** A file cannot be opened, because this process holds its lock, which closing a second one would drop. */
    final class LockedException extends IOException {
        private static final long serialVersionUID = 1L;

        /** Names the file. */
        public LockedException(Path path) {
            super(path + " is locked by this process, and opening it again would drop the lock");
        }
    }

    /**
     * What is known of a name.
     *
     * @param identity equal for two names of one file while both exist; null if the system does not tell
     * @param modified rises with the time of the last write, in any unit; 0 if the system does not tell
     */
    record Attributes(Kind kind, long size, @Nullable Object identity, long modified) {
        /** What a name leads to. */
        public enum Kind {
            /** A regular file. */
            FILE,
            /** A directory. */
            DIRECTORY,
            /** A symbolic link, a device or the like. */
            OTHER
        }

        /** Tells whether both are known to describe the same file. */
        public boolean isSameFile(Attributes other) {
            return identity != null && identity.equals(other.identity);
        }
    }

    /** The names in a directory, sorted. */
    List<String> list(Path directory) throws IOException;

    /** Tells whether there is a file or directory of that name. */
    boolean exists(Path path) throws IOException;

    /** Describes a name, without following a symbolic link. By default only kind and size are known. */
    default Attributes attributes(Path path) throws IOException {
        try {
            list(path);
            return new Attributes(Attributes.Kind.DIRECTORY, 0, null, 0);
        } catch (NotDirectoryException e) {
            try (DiskFile file = open(path, Mode.READ)) {
                return new Attributes(Attributes.Kind.FILE, file.size(), null, 0);
            }
        }
    }

    /**
     * Where a path leads once all symbolic links are followed; the path itself if nothing is there, and by default.
     *
     * @throws IOException if it is, or lies below, a link whose target is missing, such as on a volume that is not mounted
     */
    default Path realPath(Path path) throws IOException {
        return path;
    }

    /** Creates a directory and those above it, readable only by the owner. Not durable before {@link #syncDirectory}. */
    void createDirectories(Path directory) throws IOException;

    /** Creates a directory and those above it so that none of them is lost in a crash. */
    default void createDurably(Path directory) throws IOException {
        Path parent = directory.toAbsolutePath().getParent();
        if (parent != null && !exists(parent)) {
            createDurably(parent);
        }
        createDirectories(directory);
        if (parent != null) {
            // Also if the directory was there: its creator may have died before this.
            syncDirectory(parent);
        }
    }

    /**
     * Opens a file. A file that is created is not durable before its directory is synced.
     *
     * @throws LockedException if this process holds its lock
     */
    DiskFile open(Path path, Mode mode) throws IOException;

    /** Gives a file or directory another name, replacing a file of that name. Not durable before the directory is synced. */
    void rename(Path from, Path to) throws IOException;

    /** Gives a file a further name, a hard link. Not durable before the directory is synced. Fails by default. */
    default void link(Path existing, Path name) throws IOException {
        throw new FileSystemException(name.toString(), existing.toString(), "this disk has no hard links");
    }

    /** Tells whether two directories are on one mount, which hard links between them need. True by default. */
    default boolean isSameVolume(Path one, Path other) throws IOException {
        return true;
    }

    /** Deletes a file or an empty directory. */
    void delete(Path path) throws IOException;

    /** Makes creations, renames and deletions in a directory durable. */
    void syncDirectory(Path directory) throws IOException;

    /**
     * The bytes that can still be written below a directory; {@link Long#MAX_VALUE} if the system does not tell, so that
     * nobody takes its silence for a full disk.
     *
     * @throws java.nio.file.NoSuchFileException if the directory is missing
     */
    long usableSpace(Path directory) throws IOException;
}
