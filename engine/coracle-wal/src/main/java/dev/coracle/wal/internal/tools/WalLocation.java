package dev.coracle.wal.internal.tools;

import dev.coracle.node.Disk;
import dev.coracle.wal.dump.EtcdWalPrinter;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The locations of a write-ahead log and its snapshots. These directory layouts are recognized, where DIR is the
 * searched
 * directory:
 *
 * <pre>
 *   log              snapshots
 *   DIR/wal          DIR/snap            a Coracle node
 *   DIR/member/wal   DIR/member/snap     an etcd member
 *   DIR              DIR-snap            etcd's raftexample
 * </pre>
 *
 * <p>If DIR is the log directory itself, the snapshots may also be in a directory named {@code snap} next to it or
 * inside it.
 *
 * @param directory the directory that was searched
 * @param log the directory of the segment files
 * @param snapshots the directory of the snapshots, which may not exist
 * @param hasSnapshots whether the snapshot directory exists
 */
public record WalLocation(Path directory, Path log, Path snapshots, boolean hasSnapshots) {
    private static final String LOG = "wal";
    private static final String SNAPSHOTS = "snap";

    /**
     * Searches a directory for a write-ahead log.
     *
     * @param snapshots the snapshot directory, or null to search for it too
     * @return the log's location, or an empty optional if the directory contains no log
     * @throws IOException if the directory cannot be read
     */
    public static Optional<WalLocation> find(Disk disk, Path directory, @Nullable Path snapshots) throws IOException {
        List<String> names;
        try {
            names = disk.list(disk.realPath(directory));
        } catch (NoSuchFileException | NotDirectoryException e) {
            return Optional.empty();
        }
        List<Path> candidates = new ArrayList<>();
        candidates.add(directory);
        for (Path below : List.of(Path.of(LOG), Path.of("member", LOG))) {
            if (names.contains(below.getName(0).toString())) {
                // realPath() throws if this is a dangling symbolic link, such as one to an unmounted volume. That error
                // is more helpful than reporting that there is no log.
                disk.realPath(directory.resolve(below.getName(0)));
                candidates.add(directory.resolve(below));
            }
        }
        for (Path log : candidates) {
            if (holdsSegments(disk, log)) {
                return Optional.of(snapshots == null ? beside(disk, directory, log) : of(directory, log, snapshots));
            }
        }
        return Optional.empty();
    }

    /**
     * Returns true if the searched directory is a data directory that contains the log, rather than the log directory
     * itself.
     */
    public boolean isDataDirectory() {
        return !log.equals(directory);
    }

    /** Returns a one-line description of the log and snapshot locations. */
    public String describe() {
        return "log " + log + ", " + (hasSnapshots ? "snapshots " + snapshots : "no snapshots (" + snapshots + ")");
    }

    private static WalLocation of(Path directory, Path log, Path snapshots) {
        return new WalLocation(directory, log, snapshots, true);
    }

    private static WalLocation beside(Disk disk, Path directory, Path log) throws IOException {
        Path sibling = log.toAbsolutePath().resolveSibling(SNAPSHOTS);
        Path named = log.toAbsolutePath().resolveSibling(name(log) + "-" + SNAPSHOTS);
        for (Path snapshots : List.of(named, log.resolve(SNAPSHOTS), sibling)) {
            if (disk.exists(snapshots)) {
                return of(directory, log, snapshots);
            }
        }
        return new WalLocation(directory, log, sibling, false);
    }

    /** Returns the last element of a path, after resolving "." and "..". */
    static String name(Path path) {
        Path name = path.toAbsolutePath().normalize().getFileName();
        return name == null ? "" : name.toString();
    }

    private static boolean holdsSegments(Disk disk, Path directory) throws IOException {
        try {
            return disk.list(directory).stream().anyMatch(EtcdWalPrinter::isSegment);
        } catch (NoSuchFileException | NotDirectoryException e) {
            return false;
        }
    }
}
