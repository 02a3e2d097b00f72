package dev.coracle.internal.state.directory;

import dev.coracle.internal.foundation.base.FrameworkLogging;
import dev.coracle.internal.state.checkpoint.CheckpointDirectories;
import dev.coracle.internal.state.checkpoint.StateMachineWorkingDirectory;
import dev.coracle.node.Disk;
import dev.coracle.node.StorageException;
import dev.coracle.node.storage.Directories;
import dev.coracle.wal.shared.HostDirectoryLayout;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The subdirectories of a data directory. Each may be a symbolic link or a mount point, so this class lists, empties
 * and renames them through {@link Directories}, which handles both cases. The caller must hold the data directory's
 * lock.
 */
final class DataSubdirectories {
    private static final String TEMPORARY_SUFFIX = ".tmp";

    /**
     * The infix that is used when a former member's files are renamed. The new name is the old name, this infix, and
     * the member's ID.
     */
    private static final String LEFT = ".left-";

    /** The name suffix of a log's companion file, which records how much of the log is durable. */
    private static final String SYNCED_SUFFIX = ".synced";

    static final String WAL = "wal";

    /** The subdirectory for a custom log store, whose files must not mix with those of the WAL. */
    static final String OTHER_LOG = "log";

    static final String SNAPSHOTS = "snap";

    private static final Logger LOG = LoggerFactory.getLogger(FrameworkLogging.NAME);

    private final Disk disk;
    private final Path path;
    private final String logName;
    private final boolean isHost;

    DataSubdirectories(Disk disk, Path path, String logName, boolean isHost) {
        this.disk = disk;
        this.path = path;
        this.logName = logName;
        this.isHost = isHost;
    }

    /**
     * Throws an exception if a subdirectory is a symbolic link whose target is missing. Without this check, such a
     * subdirectory would appear to be empty. Also logs a warning for each of the member's files that is a symbolic
     * link.
     */
    void checkLinks() throws StorageException {
        try {
            for (String name : List.of(logName, SNAPSHOTS, CheckpointDirectories.NAME)) {
                disk.realPath(path.resolve(name));
            }
            for (String name : List.of(
                    ClusterIdentityFile.NAME, CodecSchemaFile.NAME, NodeStartHistory.NAME, logName + SYNCED_SUFFIX)) {
                Path file = path.resolve(name);
                if (disk.exists(disk.realPath(file)) && disk.attributes(file).kind() == Disk.Attributes.Kind.OTHER) {
                    LOG.warn("{} is a link, which the member may replace by a file: link only directories", file);
                }
            }
        } catch (IOException e) {
            throw ClusterIdentityFile.ioFailure("use", path, e);
        }
    }

    long usableBytes() {
        try {
            long least = disk.usableSpace(path);
            for (String name :
                    withHostParts(logName, SNAPSHOTS, CheckpointDirectories.NAME, StateMachineWorkingDirectory.NAME)) {
                if (disk.exists(path.resolve(name))) {
                    least = Math.min(least, disk.usableSpace(path.resolve(name)));
                }
            }
            return least;
        } catch (IOException e) {
            return -1;
        }
    }

    /** Returns the renamed cluster file of the former member with the highest ID, if there is any. */
    Optional<Path> formerClusterFile() throws StorageException {
        try {
            return disk.list(path).stream()
                    .filter(name -> name.startsWith(ClusterIdentityFile.NAME + LEFT))
                    .max(Comparator.comparingInt(String::length).thenComparing(Comparator.naturalOrder()))
                    .map(path::resolve);
        } catch (IOException e) {
            throw ClusterIdentityFile.ioFailure("list", path, e);
        }
    }

    boolean holdsSnapshot() throws StorageException {
        try {
            return Directories.contents(disk, path.resolve(SNAPSHOTS)).stream()
                    .anyMatch(name -> name.endsWith(".snap"));
        } catch (IOException e) {
            throw ClusterIdentityFile.ioFailure("list", path.resolve(SNAPSHOTS), e);
        }
    }

    /**
     * Returns whether the data directory contains a Raft log. On a multi-group host, only files in the shared log's
     * journal directory count, because the log's other subdirectories can remain after the journal is gone.
     */
    boolean holdsLog() throws StorageException {
        return holdsFiles(isHost ? new HostDirectoryLayout(path).journal() : path.resolve(logName));
    }

    boolean holdsAnyLog() throws StorageException {
        for (String name : withHostParts(WAL, OTHER_LOG)) {
            if (holdsFiles(path.resolve(name))) {
                return true;
            }
        }
        return false;
    }

    boolean holdsFiles(Path directory) throws StorageException {
        try {
            return Directories.contents(disk, directory).stream().anyMatch(name -> !name.endsWith(TEMPORARY_SUFFIX));
        } catch (IOException e) {
            throw ClusterIdentityFile.ioFailure("list", directory, e);
        }
    }

    /** Deletes what an unfinished restore has written. */
    void deleteLogsAndSnapshots() throws StorageException {
        try {
            for (String name : withHostParts(WAL, OTHER_LOG, SNAPSHOTS)) {
                if (disk.exists(path.resolve(name))) {
                    Directories.deleteContents(disk, path.resolve(name));
                    disk.syncDirectory(path.resolve(name));
                }
                if (disk.exists(path.resolve(name + SYNCED_SUFFIX))) {
                    disk.delete(path.resolve(name + SYNCED_SUFFIX));
                }
            }
            disk.syncDirectory(path);
        } catch (IOException e) {
            throw ClusterIdentityFile.ioFailure("delete an unfinished restore in", path, e);
        }
    }

    void setAside(long id) throws StorageException {
        String suffix = LEFT + Long.toUnsignedString(id);
        List<String> files = List.of(NodeStartHistory.NAME, ClusterIdentityFile.NAME);
        for (String name : withHostParts(
                WAL,
                OTHER_LOG,
                SNAPSHOTS,
                CheckpointDirectories.NAME,
                NodeStartHistory.NAME,
                ClusterIdentityFile.NAME)) {
            Path from = path.resolve(name);
            try {
                if (disk.exists(from)) {
                    Path to = freeName(name + suffix);
                    if (files.contains(name)) {
                        disk.rename(from, to);
                    } else {
                        List<Path> targets = linkTargets();
                        Directories.setAside(disk, from, to, suffix);
                        // A subdirectory may be a symbolic link whose target was inside the directory that was just
                        // renamed. Recreate the targets of all links, so that no link is left dangling.
                        for (Path target : targets) {
                            disk.createDurably(target);
                        }
                    }
                }
                disk.syncDirectory(path);
            } catch (IOException e) {
                throw ClusterIdentityFile.ioFailure("rename", from, e);
            }
        }
    }

    /** Returns the targets of those subdirectories that are symbolic links. */
    private List<Path> linkTargets() throws IOException {
        List<Path> targets = new ArrayList<>();
        for (String name : withHostParts(
                WAL, OTHER_LOG, SNAPSHOTS, CheckpointDirectories.NAME, StateMachineWorkingDirectory.NAME)) {
            Path part = path.resolve(name);
            if (disk.exists(part) && disk.attributes(part).kind() == Disk.Attributes.Kind.OTHER) {
                targets.add(disk.realPath(part));
            }
        }
        return targets;
    }

    /**
     * Returns a path in the data directory with the given name, adding a number to the name if it is taken. A name that
     * contains a node ID can be taken, because some clusters reuse node IDs.
     */
    private Path freeName(String name) throws IOException {
        Path free = path.resolve(name);
        for (int number = 2; disk.exists(free); number++) {
            free = path.resolve(name + "-" + number);
        }
        return free;
    }

    /**
     * Returns the given subdirectory names. On a multi-group host, prepends the name of the subdirectory that holds the
     * groups.
     */
    private List<String> withHostParts(String... names) {
        return Stream.concat(isHost ? Stream.of(HostDirectoryLayout.GROUPS) : Stream.empty(), Stream.of(names))
                .toList();
    }
}
