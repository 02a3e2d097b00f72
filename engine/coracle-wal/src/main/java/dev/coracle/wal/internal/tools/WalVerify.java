package dev.coracle.wal.internal.tools;

import dev.coracle.node.Disk;
import dev.coracle.node.StorageException;
import dev.coracle.raft.EntryId;
import dev.coracle.wal.FileSnapshotStore;
import dev.coracle.wal.TornTail;
import dev.coracle.wal.WalLogStore;
import dev.coracle.wal.WalOptions;
import dev.coracle.wal.internal.LastSyncedPosition;
import dev.coracle.wal.internal.LogReplay;
import dev.coracle.wal.internal.MultiSegmentReader;
import dev.coracle.wal.internal.SegmentDirectory;
import dev.coracle.wal.internal.SegmentName;
import dev.coracle.wal.internal.SnapshotFiles;
import dev.coracle.wal.internal.StorageExceptionFactory;
import dev.coracle.wal.internal.SyncPositionFile;
import dev.coracle.wal.internal.WalSegment;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Checks a write-ahead log by the same rules as {@link WalLogStore#open}, without writing, renaming or locking
 * anything. A node may be using the log, and the result then describes the log as it was read.
 */
public final class WalVerify {
    /**
     * The result of verifying a log.
     *
     * @param verdict whether the log is healthy, damaged or absent
     * @param usable whether a node would start with the log. That can be true despite a damaged snapshot, if an older
     *     snapshot can be used
     * @param lines the human-readable findings
     */
    public record Report(WalVerdict verdict, boolean usable, List<String> lines) {
        /** Creates a report with an unmodifiable copy of the lines. */
        public Report {
            lines = List.copyOf(lines);
        }
    }

    private final Disk disk;
    private final WalLocation location;
    private final List<String> lines = new ArrayList<>();

    private WalVerify(Disk disk, WalLocation location) {
        this.disk = disk;
        this.location = location;
    }

    /**
     * Verifies the log and snapshots in a directory, and returns the findings.
     *
     * @param directory a log directory, or a data directory that contains one
     * @param snapshots the snapshot directory, or null to search for it
     */
    public static Report verify(Disk disk, Path directory, @Nullable Path snapshots) {
        try {
            Optional<WalLocation> location = WalLocation.find(disk, directory, snapshots);
            return location.isPresent()
                    ? new WalVerify(disk, location.get()).run()
                    : new Report(
                            WalVerdict.NO_LOG,
                            false,
                            List.of("not a log: no file named like " + SegmentName.FIRST.fileName() + " in " + directory
                                    + ", nor in wal or member/wal there"));
        } catch (IOException e) {
            return unreadable(List.of(), StorageExceptionFactory.failed("look for a log in", directory, e));
        }
    }

    private Report run() {
        lines.add(location.describe());
        for (int attempt = 1; ; attempt++) {
            List<WalSegment> segments = List.of();
            try {
                LastSyncedPosition mark = SyncPositionFile.peek(disk, location.log());
                segments = WalContents.open(disk, location.log());
                return verify(segments, mark);
            } catch (StorageException e) {
                if (e.getCause() instanceof IOException) {
                    return unreadable(lines, e);
                }
                if (attempt == WalContents.ATTEMPTS || segments.stream().noneMatch(WalSegment::isGone)) {
                    lines.add("damaged: " + e.getMessage());
                    return new Report(WalVerdict.DAMAGED, false, lines);
                }
                // The log may be intact. A running node has discarded one of the segments during the read, and may have
                // reused its file. Try again.
            } finally {
                SegmentDirectory.closeAll(segments);
            }
        }
    }

    /** Returns the report for a log that could not be read. It is unknown whether such a log is damaged. */
    private static Report unreadable(List<String> before, StorageException e) {
        List<String> all = new ArrayList<>(before);
        all.add("unreadable, so its integrity is unknown: " + e.getMessage());
        return new Report(WalVerdict.DAMAGED, true, all);
    }

    private Report verify(List<WalSegment> segments, @Nullable LastSyncedPosition mark) throws StorageException {
        MultiSegmentReader records = new MultiSegmentReader(segments, WalOptions.DEFAULTS.maxBatchBytes(), mark);
        LogReplay replay = new LogReplay(records, segments.get(0).name());
        replay.run();
        boolean damagedSnapshots = verifySnapshots();
        EntryId snapshot = replay.recover(
                        new SnapshotFiles(disk, location.snapshots(), WalOptions.DEFAULTS.group()), new ArrayList<>())
                .snapshot()
                .id();
        TornTail tail = records.tornTail();
        if (tail != null) {
            lines.add(
                    "torn tail: " + tail
                            + ". It was never acknowledged; opening the log truncates it. A log that is being written can also look like this");
        }
        lines.add((damagedSnapshots ? "usable, but not intact: " : "intact: ") + segments.size()
                + (segments.size() == 1 ? " segment, " : " segments, ")
                + "from snapshot " + snapshot.index() + " on, last index " + replay.lastIndex() + ", term "
                + Long.toUnsignedString(replay.state().term()) + ", committed to "
                + replay.state().commit());
        return new Report(damagedSnapshots ? WalVerdict.DAMAGED : WalVerdict.SOUND, true, lines);
    }

    /** Reports every damaged snapshot, even if the log does not need it, and returns true if there was one. */
    private boolean verifySnapshots() throws StorageException {
        if (!location.hasSnapshots()) {
            return false;
        }
        boolean damaged = false;
        FileSnapshotStore files = FileSnapshotStore.forReading(disk, location.snapshots(), WalOptions.DEFAULTS.group());
        for (EntryId id : files.list(WalOptions.DEFAULTS.group())) {
            try {
                files.open(WalOptions.DEFAULTS.group(), id).close();
            } catch (SnapshotFiles.DamagedSnapshotException e) {
                damaged = true;
                lines.add("damaged snapshot: " + e.getMessage());
            } catch (StorageException e) {
                if (!(e.getCause() instanceof NoSuchFileException)) {
                    throw e;
                }
            } catch (IOException e) {
                throw StorageExceptionFactory.failed("close", location.snapshots(), e);
            }
        }
        return damaged;
    }
}
