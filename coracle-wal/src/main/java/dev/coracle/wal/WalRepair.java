package dev.coracle.wal;

import dev.coracle.node.Directories;
import dev.coracle.node.Disk;
import dev.coracle.node.DiskFile;
import dev.coracle.node.StorageException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Moves aside what a node has on its disk, so that it can join its cluster again as a new member. Nothing is deleted, and
 * directories stay where they are, with their owners and modes.
 */
public final class WalRepair {
    private static final String LOCK = "lock";

    /** What says which node a directory is, in one that a node of this project has. */
    private static final String IDENTITY = "cluster";

    /** The parts of a data directory that may be links or mount points. */
    private static final List<String> PARTS = List.of("wal", "snap", "checkpoints", "state", "log", "groups");

    private static final String SUFFIX = ".wiped-";

    private WalRepair() {}

    /**
     * Moves everything into a new directory beside the one that was asked for, {@code NAME.wiped-1} or the next number
     * that is free; into one within it, if it is a volume of its own. A part that is a link or a mount point stays, and its
     * files are {@linkplain Directories#moveContents moved}.
     *
     * @return that directory
     * @throws StorageException if somebody works with the log, or the system refuses something; what was moved until then
     *     is in the new directory
     */
    public static Path wipe(Disk disk, WalLocation location) throws StorageException {
        List<DiskFile> locks = new ArrayList<>();
        List<Segment> segments = List.of();
        try {
            requireWhole(disk, location);
            Path lock = location.directory().resolve(LOCK);
            if (location.isDataDirectory() && disk.exists(lock)) {
                DiskFile file = disk.open(lock, Disk.Mode.WRITE);
                locks.add(file);
                if (!file.tryLock()) {
                    throw Damage.inUse(location.directory());
                }
            }
            if (disk.exists(location.log())) {
                segments = SegmentDirectory.lock(disk, location.log(), SegmentDirectory.names(disk, location.log()));
            }
            if (!locks.isEmpty()) {
                // The directory's lock keeps members out, and Windows renames no directory that has open files.
                SegmentDirectory.closeAll(segments);
            }
            return moveAside(disk, location);
        } catch (IOException e) {
            throw Damage.failed("move aside", location.directory(), e);
        } finally {
            SegmentDirectory.closeAll(segments);
            locks.forEach(SegmentDirectory::close);
        }
    }

    /** A node that lost its log and kept its name would vote a second time in terms in which it has voted. */
    private static void requireWhole(Disk disk, WalLocation location) throws IOException, StorageException {
        Path parent = SegmentDirectory.parentOf(location.log());
        boolean named = location.isDataDirectory();
        if (WalLocation.name(parent).equals("log") && !disk.exists(parent.resolve(IDENTITY))) {
            // A host's journal is one level deeper.
            named &= !location.log().equals(location.directory().resolve("wal"));
            parent = SegmentDirectory.parentOf(parent);
        }
        if (!named && disk.exists(parent.resolve(IDENTITY))) {
            throw new StorageException(location.log() + " is a part of the data directory " + parent
                    + ": a node must not lose its log and stay who it is. Name the whole directory");
        }
    }

    private static Path moveAside(Disk disk, WalLocation location) throws IOException {
        Path directory = location.directory();
        for (String part : PARTS) {
            // Before anything is moved: the files on a volume that is not mounted would come back.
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
            // The segments go last: with them there it is still a log, and moving can be tried again.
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

    /** Another process may wait for the lock, which holds nothing. */
    private static boolean stays(String name) {
        return name.equals(LOCK) || name.equals(Directories.LOST_AND_FOUND) || name.contains(SUFFIX);
    }

    /** Creates a directory to which files can be renamed: the test is whether it can itself be renamed there. */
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
