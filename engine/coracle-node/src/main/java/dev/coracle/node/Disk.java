package dev.coracle.node;

import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The file system operations that the log and snapshot stores use. An implementation may be simulated, so its paths
 * need not exist in a real file system. Several threads may share a {@code Disk}, but each file may be used by only one
 * thread at a time, unless a method says otherwise.
 */
public interface Disk {
    /** How a file is opened. */
    enum Mode {
        /** Opens an existing file for reading. */
        READ,
        /** Opens an existing file for reading and writing. */
        WRITE,
        /** Creates a file for reading and writing, and fails if the file exists. */
        CREATE_NEW,
        /** Creates a file for reading and writing, or empties an existing one. */
        CREATE_OR_TRUNCATE
    }

    /**
     * Thrown on an attempt to open a file that this process has locked. Opening it again is refused, because closing
     * the second handle would release the lock.
     */
    final class LockedException extends IOException {
        private static final long serialVersionUID = 1L;

        /** Creates the exception for the locked file at {@code path}. */
        public LockedException(Path path) {
            super(path + " is locked by this process, and opening it again would drop the lock");
        }
    }

    /**
     * The attributes of a file or directory.
     *
     * @param identity a key that identifies the file, such as its inode, or null if the file system provides none
     * @param modified the time of the last write, in an unspecified unit, or 0 if the file system does not provide it
     */
    record Attributes(Kind kind, long size, @Nullable Object identity, long modified) {
        /** The type of a directory entry. */
        public enum Kind {
            /** A regular file. */
            FILE,
            /** A directory. */
            DIRECTORY,
            /** Anything else, such as a symbolic link or a device. */
            OTHER
        }

        /** Tells whether these attributes and {@code other} are known to describe the same file. */
        public boolean isSameFile(Attributes other) {
            return identity != null && identity.equals(other.identity);
        }
    }

    /** Returns the sorted names of a directory's entries. */
    List<String> list(Path directory) throws IOException;

    /** Tells whether a file or directory exists at the path. */
    boolean exists(Path path) throws IOException;

    /**
     * Returns the attributes of a path, without following a symbolic link. The default provides only the kind and the
     * size.
     */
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
     * Resolves all symbolic links in a path. A path that does not exist is returned unchanged. The default
     * implementation resolves nothing, and returns its argument.
     *
     * @throws IOException if the path or one of its parents is a link whose target is missing, for example because a
     *     volume is not mounted
     */
    default Path realPath(Path path) throws IOException {
        return path;
    }

    /**
     * Creates a directory and its missing parents, accessible only to the owner. They are not durable until
     * {@link #syncDirectory} is called.
     */
    void createDirectories(Path directory) throws IOException;

    /** Creates a directory and its missing parents, and syncs them so that they survive a crash. */
    default void createDurably(Path directory) throws IOException {
        Path parent = directory.toAbsolutePath().getParent();
        if (parent != null && !exists(parent)) {
            createDurably(parent);
        } else if (parent != null && !exists(directory)) {
            syncIfLeftBehind(parent);
        }
        createDirectories(directory);
        if (parent != null) {
            // Sync even if the directory already existed: the process that created it may have died before syncing.
            syncDirectory(parent);
        }
    }

    /**
     * Syncs the parent of a directory if the directory is empty. An empty directory may have been created by a
     * {@link #createDurably} call that crashed before it could sync. Higher ancestors need no sync, because
     * {@code createDurably} syncs each directory before it creates the next.
     */
    private void syncIfLeftBehind(Path directory) {
        Path parent = directory.getParent();
        try {
            if (parent != null && list(directory).isEmpty()) {
                syncDirectory(parent);
            }
        } catch (IOException e) {
            // Ignore the failure. The directory may be a mount point or a home directory, whose parent this user cannot
            // sync.
        }
    }

    /**
     * Opens a file. A newly created file is not durable until its directory is synced.
     *
     * @throws LockedException if this process holds the file's lock
     */
    DiskFile open(Path path, Mode mode) throws IOException;

    /**
     * Renames a file or directory, replacing any file at the new path. The rename is not durable until the directory is
     * synced.
     */
    void rename(Path from, Path to) throws IOException;

    /**
     * Creates a hard link to an existing file. The link is not durable until its directory is synced. The default
     * always fails.
     */
    default void link(Path existing, Path name) throws IOException {
        throw new FileSystemException(name.toString(), existing.toString(), "this disk has no hard links");
    }

    /**
     * Tells whether two directories are on the same mount, which is required for hard links between them. The default
     * is true.
     */
    default boolean isSameVolume(Path one, Path other) throws IOException {
        return true;
    }

    /** Deletes a file or an empty directory. */
    void delete(Path path) throws IOException;

    /** Makes creations, renames and deletions in a directory durable. */
    void syncDirectory(Path directory) throws IOException;

    /**
     * Returns the free space in bytes on a directory's file system. If the file system does not report it, the result
     * is {@link Long#MAX_VALUE}, so that the disk is not mistaken for a full one.
     *
     * @throws java.nio.file.NoSuchFileException if the directory does not exist
     */
    long usableSpace(Path directory) throws IOException;
}
