package dev.coracle.wal.shared;

import java.nio.file.Path;
import java.util.HexFormat;

/**
 * The directory layout of a host: the paths of the log that its replicas share, and of each replica's own files.
 *
 * @param directory the host's data directory
 */
public record HostDirectoryLayout(Path directory) {
    /** The name of the directory that holds a directory for each replica. */
    public static final String GROUPS = "groups";

    /** Returns the directory with the segment files of the journal, the write-ahead log that all replicas share. */
    public Path journal() {
        return directory.resolve("log").resolve("wal");
    }

    /** Returns the directory with the snapshots of the journal, the write-ahead log that all replicas share. */
    public Path summaries() {
        return directory.resolve("log").resolve("snap");
    }

    /** Returns the parent of the replicas' directories. */
    public Path groups() {
        return directory.resolve(GROUPS);
    }

    /** Returns a replica's directory. */
    public Path group(long key) {
        return groups().resolve(HexFormat.of().toHexDigits(key));
    }

    /** Returns the directory of a replica's snapshots. */
    public Path snapshots(long key) {
        return group(key).resolve("snap");
    }

    /** Returns the file that records how far the shared write-ahead log has been synced. */
    Path syncMark() {
        return journal().resolveSibling("wal.synced");
    }

    Path entries(long key, long first) {
        return group(key).resolve(HexFormat.of().toHexDigits(first) + ".entries");
    }
}
