package dev.coracle.internal.state.directory;

import dev.coracle.StartException;
import dev.coracle.internal.state.checkpoint.CheckpointDirectories;
import dev.coracle.internal.state.checkpoint.StateMachineWorkingDirectory;
import dev.coracle.node.Disk;
import dev.coracle.node.DiskFile;
import dev.coracle.node.StorageException;
import dev.coracle.node.storage.Directories;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;

/** The file locks that keep other processes out of a data directory. Not thread-safe. */
final class DirectoryLocks {
    private static final String LOCK = "lock";

    private final Disk disk;
    private final Path path;

    /** The locks that are held. The lock of the data directory itself comes last, so that it is released last. */
    private final List<DiskFile> held = new ArrayList<>();

    /** Creates the directory if it is missing, and locks it. */
    DirectoryLocks(Disk disk, Path path) throws StartException, StorageException {
        this.disk = disk;
        this.path = path;
        try {
            disk.createDurably(path);
            held.add(lock(disk, path, LOCK));
        } catch (IOException e) {
            throw ClusterIdentityFile.ioFailure("use", path, e);
        }
    }

    /**
     * Locks the subdirectories that are symbolic links or mount points, because two members that shared one would
     * delete each other's files. The log's subdirectory is skipped, because the log store locks it.
     *
     * @param onDisk whether the member has a disk-based state machine. If not, the {@code state} subdirectory is not
     *     locked, because it may belong to the user
     */
    void lockParts(boolean onDisk) throws StartException, StorageException {
        // Remember the locked directories, so that none is locked twice. The snapshot and checkpoint paths may lead to
        // the same directory.
        Set<Object> locked = new HashSet<>();
        for (String name : onDisk
                ? List.of(DataSubdirectories.SNAPSHOTS, CheckpointDirectories.NAME, StateMachineWorkingDirectory.NAME)
                : List.of(DataSubdirectories.SNAPSHOTS)) {
            Path part = path.resolve(name);
            try {
                Path real = disk.realPath(part);
                boolean elsewhere =
                        disk.exists(real) && !(real.startsWith(disk.realPath(path)) && disk.isSameVolume(path, part));
                if (elsewhere
                        && locked.add(
                                Objects.requireNonNullElse(disk.attributes(real).identity(), real))) {
                    held.add(held.size() - 1, lock(disk, part, Directories.LOCK));
                }
            } catch (IOException e) {
                throw ClusterIdentityFile.ioFailure("use", part, e);
            }
        }
    }

    void release() {
        held.forEach(DirectoryLocks::close);
    }

    private static DiskFile lock(Disk disk, Path path, String name) throws IOException, StartException {
        Path file = path.resolve(name);
        DiskFile lock;
        try {
            lock = disk.open(file, disk.exists(file) ? Disk.Mode.WRITE : Disk.Mode.CREATE_NEW);
        } catch (IOException e) {
            if (e instanceof Disk.LockedException) {
                throw inUse(path);
            }
            throw e;
        }
        boolean locked = false;
        try {
            locked = lock.tryLock();
        } finally {
            if (!locked) {
                close(lock);
            }
        }
        if (!locked) {
            throw inUse(path);
        }
        return lock;
    }

    private static StartException inUse(Path path) {
        return new StartException(
                StartException.Kind.IN_USE,
                "the data directory " + path
                        + " is in use by another member. Stop that one, or give this member a directory of its own");
    }

    private static void close(DiskFile lock) {
        try {
            lock.close();
        } catch (IOException e) {
            // Ignore the error. No data is lost, because the lock file is never written. The lock is released at the
            // latest when the process exits.
        }
    }
}
