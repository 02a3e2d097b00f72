package dev.coracle.wal.shared;

import dev.coracle.node.StorageException;
import dev.coracle.raft.HardState;
import dev.coracle.raft.SnapshotMetadata;
import dev.coracle.wal.internal.tools.WalContents;
import dev.coracle.wal.internal.tools.WalLocation;
import java.io.IOException;
import java.nio.file.Path;

/**
 * A read-only view of one Raft group's log, for use by tools. The log may be part of a host's shared log, or belong to
 * a standalone member.
 *
 * @param snapshot the newest snapshot that is committed and undamaged, or empty metadata if there is none
 * @param snapshots the directory of the snapshot files
 * @param files the number of files that contain the log's entries
 */
public record ReadOnlyGroupLog(
        HardState hardState,
        SnapshotMetadata snapshot,
        Path snapshots,
        long firstIndex,
        long lastIndex,
        long lastTerm,
        int files,
        Entries entries) {
    /** Reads entries from the disk. */
    public interface Entries {
        /** Passes the available entries with indexes from {@code from} to {@code to}, inclusive, to the sink. */
        void read(long from, long to, WalContents.EntrySink sink) throws StorageException, IOException;
    }

    /** Returns a view of a standalone member's write-ahead log. Its entries can be read until {@code log} is closed. */
    public static ReadOnlyGroupLog of(WalLocation location, WalContents log) {
        return new ReadOnlyGroupLog(
                log.hardState(),
                log.snapshot(),
                location.snapshots(),
                log.firstIndex(),
                log.lastIndex(),
                log.lastTerm(),
                log.segmentCount(),
                log::entries);
    }
}
