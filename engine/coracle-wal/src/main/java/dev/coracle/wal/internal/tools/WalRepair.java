package dev.coracle.wal.internal.tools;

import dev.coracle.node.Disk;
import dev.coracle.node.DiskFile;
import dev.coracle.node.StorageException;
import dev.coracle.node.storage.Directories;
import dev.coracle.wal.internal.SegmentDirectory;
import dev.coracle.wal.internal.StorageExceptionFactory;
import dev.coracle.wal.internal.WalSegment;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Moves a node's data out of the way, so that the node can rejoin its cluster as a new member. Nothing is deleted, and
 * directories keep their location, owner and permissions.
 */
public final class WalRepair {
    private static final String LOCK = "lock";

    /** The name of the file in a data directory that records the node's ID and its cluster. */
    private static final String IDENTITY = "cluster";

    /** The subdirectories of a data directory that may be links or mount points. */
    private static final List<String> PARTS = List.of("wal", "snap", "checkpoints", "state", "log", "groups");

    private static final String SUFFIX = ".wiped-";

    private WalRepair() {}

    /**
     * Moves all of a node's files into a new directory named {@code NAME.wiped-N}, where NAME is the data directory's
     * name and N is the first unused number. The new directory is created next to the data directory, or inside it if
     * the data directory is a separate volume. A subdirectory that is a symbolic link or a mount point stays in place,
     * and only its files are {@linkplain Directories#moveContents moved}.
     *
     * @return the new directory
     * @throws StorageException if the log is in use or an I/O operation fails; files moved before the failure are in
     *     the new directory
     */
    public static Path wipe(Disk disk, WalLocation location) throws StorageException {
        List<DiskFile> locks = new ArrayList<>();
        List<WalSegment> segments = List.of();
        try {
            requireWhole(disk, location);
            Path lock = location.directory().resolve(LOCK);
            if (location.isDataDirectory() && disk.exists(lock)) {
                DiskFile file = disk.open(lock, Disk.Mode.WRITE);
                locks.add(file);
                if (!file.tryLock()) {
                    throw StorageExceptionFactory.inUse(location.directory());
                }
            }
            if (disk.exists(location.log())) {
                segments = SegmentDirectory.lock(disk, location.log(), SegmentDirectory.names(disk, location.log()));
            }
            if (!locks.isEmpty()) {
                // Close the segments, because Windows cannot rename a directory with open files. No node can start
                // meanwhile, because the data directory's lock is still held.
                SegmentDirectory.closeAll(segments);
            }
            return moveAside(disk, location);
        } catch (IOException e) {
            throw StorageExceptionFactory.failed("move aside", location.directory(), e);
        } finally {
            SegmentDirectory.closeAll(segments);
            locks.forEach(SegmentDirectory::close);
        }
    }

    /**
     * Throws an exception if the location is only the log of a node's data directory, rather than the whole data
     * directory. A node that kept its identity but lost its log could vote twice in one term.
     */
    private static void requireWhole(Disk disk, WalLocation location) throws IOException, StorageException {
        Path parent = SegmentDirectory.parentOf(location.log());
        boolean named = location.isDataDirectory();
        if (WalLocation.name(parent).equals("log") && !disk.exists(parent.resolve(IDENTITY))) {
            // This looks like a host's shared log, which is stored in DATA/log/wal. Look for the data directory two
            // levels above the log instead of one.
            named &= !location.log().equals(location.directory().resolve("wal"));
            parent = SegmentDirectory.parentOf(parent);
        }
        if (!named && disk.exists(parent.resolve(IDENTITY))) {
            throw new StorageException(location.log() + " is a part of the data directory " + parent
                    + ": a node must not lose its log but keep its identity. Name the whole directory");
        }
    }

    private static Path moveAside(Disk disk, WalLocation location) throws IOException {
        Path directory = location.directory();
        for (String part : PARTS) {
            // Fail before moving anything if a subdirectory links to a volume that is not mounted. The old files on
            // that volume would reappear once it is mounted again.
            disk.realPath(directory.resolve(part));
        }
        Path target = newTarget(disk, directory);
        String suffix =
                WalLocation.name(target).substring(WalLocation.name(directory).length());
        Path destination = target;
        if (!location.isDataDirectory()) {
            if (location.hasSnapshots() && !location.snapshots().startsWith(location.log())) {
                Path snapshots = target.resolve(WalLocation.name(location.snapshots()));
                Directories.moveContents(disk, location.snapshots(), snapshots, suffix);
            }
            // Move the segments last. As long as they remain, the directory is recognized as a log and the wipe can be
            // retried.
            destination = target.resolve(WalLocation.name(location.log()));
            disk.createDirectories(destination);
        }
        for (String name : disk.list(directory)) {
            if (PARTS.contains(name)) {
                Directories.setAside(disk, directory.resolve(name), destination.resolve(name), suffix);
            } else if (!stays(name)) {
                disk.rename(directory.resolve(name), destination.resolve(name));
            }
        }
        for (Path changed : List.of(destination, directory, target, SegmentDirectory.parentOf(target))) {
            disk.syncDirectory(changed);
        }
        return target;
    }

    /**
     * Checks whether a file stays in place when a directory is wiped. That applies to the lock file, which another
     * process may be waiting for, to {@code lost+found}, and to the results of earlier wipes.
     */
    private static boolean stays(String name) {
        return name.equals(LOCK) || name.equals(Directories.LOST_AND_FOUND) || name.contains(SUFFIX);
    }

    /**
     * Creates the directory that receives the wiped files, on the same file system as the data. It is placed next to
     * the data directory if a test rename to there succeeds, and otherwise inside it.
     */
    private static Path newTarget(Disk disk, Path directory) throws IOException {
        Path absolute = directory.toAbsolutePath().normalize();
        for (int number = 1; ; number++) {
            String name = WalLocation.name(directory) + SUFFIX + number;
            Path inside = absolute.resolve(name);
            Path beside = absolute.resolveSibling(name);
            if (!disk.exists(inside) && !disk.exists(beside)) {
                disk.createDirectories(inside);
                return Directories.tryRename(disk, inside, beside) ? beside : inside;
            }
        }
    }
}
