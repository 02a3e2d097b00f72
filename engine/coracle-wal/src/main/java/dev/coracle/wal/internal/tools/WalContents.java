package dev.coracle.wal.internal.tools;

import dev.coracle.codec.CodecException;
import dev.coracle.codec.internal.EtcdCodec;
import dev.coracle.node.Disk;
import dev.coracle.node.StorageException;
import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryId;
import dev.coracle.raft.HardState;
import dev.coracle.raft.SnapshotMetadata;
import dev.coracle.wal.TornTail;
import dev.coracle.wal.WalOptions;
import dev.coracle.wal.internal.EntryHeaderParser;
import dev.coracle.wal.internal.LastSyncedPosition;
import dev.coracle.wal.internal.LogReplay;
import dev.coracle.wal.internal.MultiSegmentReader;
import dev.coracle.wal.internal.RecordType;
import dev.coracle.wal.internal.SegmentDirectory;
import dev.coracle.wal.internal.SegmentName;
import dev.coracle.wal.internal.SnapshotFiles;
import dev.coracle.wal.internal.SnapshotRecordCodec;
import dev.coracle.wal.internal.StorageExceptionFactory;
import dev.coracle.wal.internal.SyncPositionFile;
import dev.coracle.wal.internal.WalSegment;
import dev.coracle.wal.record.OverwrittenEntryFilter;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A read-only view of a write-ahead log for inspection tools: its current entries, hard state and snapshot. It takes no
 * lock and keeps no entries in memory. The log is read once to determine which entries were overwritten, and again to
 * return the entries.
 *
 * <p>For a damaged log, this class shows the contents before the damage, which {@link #damage} describes. Use
 * {@link WalVerify} to decide whether a node can start with the log.
 */
public final class WalContents implements Closeable {
    /** Receives log entries in index order. */
    @FunctionalInterface
    public interface EntrySink {
        /** Processes the next log entry. */
        void accept(Entry entry) throws IOException;
    }

    /** The maximum number of attempts to read a log that a running node is modifying. */
    static final int ATTEMPTS = 3;

    private final Disk disk;
    private final WalLocation location;

    /** The position up to which the log was last synced, or null if none is recorded. */
    private final @Nullable LastSyncedPosition mark;

    /** The segment files. They stay open, so that they can be read again even if a running node deletes them. */
    private final List<WalSegment> segments;

    private final OverwrittenEntryFilter survivors = new OverwrittenEntryFilter();
    private final Set<EntryId> snapshots = new LinkedHashSet<>();
    private final List<String> notes = new ArrayList<>();

    /** The first index of each term, from the first entry on. */
    private TreeMap<Long, Long> terms = new TreeMap<>();

    private HardState state = HardState.EMPTY;
    private SnapshotMetadata snapshot = SnapshotMetadata.EMPTY;
    private long records;

    /**
     * The running checksum at the end of the initial scan. A later read compares its own checksum with this one, to
     * detect that the log has changed.
     */
    private int checksum;

    private long first = 1;
    private long last;
    private @Nullable String damage;

    /**
     * The state of the log before a snapshot from the leader replaced it, or null if no such snapshot is waiting to be
     * committed. If the snapshot is never committed, the log reverts to this state.
     */
    private @Nullable Interrupted interrupted;

    /**
     * The log's state before a leader's snapshot replaced it, kept in case the snapshot is never committed. The first
     * two components are the snapshot's record number and log index.
     */
    private record Interrupted(long record, long index, TreeMap<Long, Long> terms, long first, long last) {}

    private WalContents(Disk disk, WalLocation location) throws StorageException {
        this.disk = disk;
        this.location = location;
        this.mark = SyncPositionFile.peek(disk, location.log());
        this.segments = open(disk, location.log());
    }

    /**
     * Opens a log and scans it to determine its contents.
     *
     * @throws StorageException if the log cannot be read at all
     */
    public static WalContents read(Disk disk, WalLocation location) throws StorageException {
        for (int attempt = 1; ; attempt++) {
            WalContents contents = new WalContents(disk, location);
            boolean done = false;
            try {
                contents.scan();
                contents.findSnapshot();
                done = contents.damage == null || attempt == ATTEMPTS || !contents.hasChanged();
                if (done) {
                    return contents;
                }
            } finally {
                if (!done) {
                    contents.close();
                }
            }
        }
    }

    /** Checks whether a running node has deleted or reused one of the segment files since they were opened. */
    private boolean hasChanged() {
        return segments.stream().anyMatch(WalSegment::isGone);
    }

    /** Returns the last hard state (term, vote and commit index) in the log. */
    public HardState hardState() {
        return state;
    }

    /**
     * Returns the metadata of the newest snapshot that is recorded, committed and undamaged, or empty metadata if there
     * is none.
     */
    public SnapshotMetadata snapshot() {
        return snapshot;
    }

    /** Returns the index of the first entry on disk, or {@link #lastIndex} + 1 if there are no entries. */
    public long firstIndex() {
        return first;
    }

    /** Returns the index of the last entry in the log. */
    public long lastIndex() {
        return last;
    }

    /** Returns the term of the last entry in the log, or 0 if it is unknown. */
    public long lastTerm() {
        return termAt(last);
    }

    /** Returns the number of segment files in the log. */
    public int segmentCount() {
        return segments.size();
    }

    /** Returns diagnostic messages, such as for a torn tail or for missing or damaged snapshots. */
    public List<String> notes() {
        return List.copyOf(notes);
    }

    /** Returns a description of the log's damage, or an empty optional if it is undamaged. */
    public Optional<String> damage() {
        return Optional.ofNullable(damage);
    }

    /**
     * Passes the entries with indexes from {@code from} to {@code to}, inclusive, to the sink.
     *
     * @throws StorageException if the log can no longer be read
     * @throws IOException if the sink throws it
     */
    public void entries(long from, long to, EntrySink sink) throws StorageException, IOException {
        MultiSegmentReader reader = reader();
        survivors.rewind();
        for (long record = 1; record <= records; record++) {
            if (!hasNext(reader)) {
                throw changed();
            }
            if (reader.type() == RecordType.ENTRY) {
                try {
                    long index = reader.entryHead().index();
                    if (survivors.contains(record, index) && index >= from && index <= to) {
                        sink.accept(reader.entry());
                    }
                } catch (CodecException e) {
                    throw unreadable(reader, e);
                }
            }
        }
        if (records > 0 && reader.checksum() != checksum) {
            throw changed();
        }
    }

    private IOException changed() {
        return new IOException(location.log() + " was changed while it was being read; read it again");
    }

    /**
     * Advances to the next record when the log is read a second time. Returns false if a running node has removed that
     * record since the first read.
     */
    private boolean hasNext(MultiSegmentReader reader) throws StorageException {
        try {
            return reader.next();
        } catch (StorageException e) {
            if (hasChanged()) {
                return false;
            }
            throw e;
        }
    }

    @Override
    public void close() {
        SegmentDirectory.closeAll(segments);
    }

    private MultiSegmentReader reader() {
        return new MultiSegmentReader(segments, WalOptions.DEFAULTS.maxBatchBytes(), mark);
    }

    /** Opens all segments for reading, and retries if a running node deletes one meanwhile. */
    static List<WalSegment> open(Disk disk, Path log) throws StorageException {
        for (int attempt = 1; ; attempt++) {
            try {
                List<SegmentName> names = SegmentDirectory.names(disk, log);
                if (names.isEmpty()) {
                    throw new StorageException(
                            log + " has no segments: expected files named like " + SegmentName.FIRST.fileName());
                }
                return SegmentDirectory.open(disk, log, names);
            } catch (StorageException e) {
                // Retry if a file is missing, because a running node deletes old segments.
                if (!(e.getCause() instanceof NoSuchFileException) || attempt == ATTEMPTS) {
                    throw e;
                }
            } catch (IOException e) {
                throw StorageExceptionFactory.failed("list", log, e);
            }
        }
    }

    private void scan() throws StorageException {
        MultiSegmentReader reader = reader();
        try {
            while (reader.next()) {
                onRecord(reader, records + 1);
                records++;
                checksum = reader.checksum();
            }
            TornTail tail = reader.tornTail();
            if (tail != null) {
                notes.add("the log ends in " + tail + ": a torn tail, or a log that is being written");
            }
        } catch (StorageException e) {
            if (e.getCause() instanceof IOException) {
                throw e;
            }
            damage = e.getMessage();
        }
        if (interrupted != null) {
            survivors.endBefore(interrupted.record);
            takeUp(interrupted);
        }
    }

    private void onRecord(MultiSegmentReader reader, long record) throws StorageException {
        try {
            switch (reader.type()) {
                case METADATA, CHECKSUM -> {}
                case ENTRY -> onEntry(reader.entryHead(), record);
                case STATE -> onState(EtcdCodec.INSTANCE.hardStates().decode(reader.requireData()));
                case SNAPSHOT ->
                    onSnapshot(
                            SnapshotRecordCodec.INSTANCE
                                    .decode(reader.requireData())
                                    .id(),
                            record);
            }
        } catch (CodecException e) {
            throw unreadable(reader, e);
        }
    }

    private void onEntry(EntryHeaderParser entry, long record) {
        long index = entry.index();
        if (interrupted != null && index <= interrupted.index) {
            takeUp(interrupted);
            survivors.cut(record, last + 1);
        }
        if (terms.isEmpty() || index < first) {
            first = index;
        }
        if (index <= last) {
            survivors.cut(record, index);
        }
        terms.tailMap(index, true).clear();
        if (termAt(index - 1) != entry.term()) {
            terms.put(index, entry.term());
        }
        last = index;
    }

    private void onState(HardState next) {
        state = next;
        if (interrupted != null && state.commit() >= interrupted.index) {
            survivors.beginAt(interrupted.record);
            interrupted = null;
        }
    }

    /**
     * Handles a snapshot record. A snapshot whose index and term match no log entry came from a leader, and replaces
     * the whole log; see {@link LogReplay}.
     */
    private void onSnapshot(EntryId id, long record) {
        if (interrupted != null) {
            takeUp(interrupted);
            survivors.cut(record, last + 1);
        }
        snapshots.add(id);
        boolean known = id.index() < first || termAt(id.index()) == 0 || termAt(id.index()) == id.term();
        if (id.index() <= last && known) {
            return;
        }
        interrupted = new Interrupted(record, id.index(), terms, first, last);
        terms = new TreeMap<>();
        terms.put(id.index(), id.term());
        first = id.index() + 1;
        last = id.index();
        onState(state);
    }

    private void takeUp(Interrupted log) {
        terms = log.terms;
        first = log.first;
        last = log.last;
        interrupted = null;
    }

    /** Returns the term at the given index, or 0 if it is unknown. */
    private long termAt(long index) {
        Map.Entry<Long, Long> term = terms.floorEntry(index);
        return term == null ? 0 : term.getValue();
    }

    private void findSnapshot() throws StorageException {
        SnapshotFiles files = new SnapshotFiles(disk, location.snapshots(), WalOptions.DEFAULTS.group());
        List<EntryId> newestFirst = new ArrayList<>(snapshots);
        newestFirst.sort(Comparator.comparingLong(EntryId::index)
                .thenComparingLong(EntryId::term)
                .reversed());
        for (EntryId id : newestFirst) {
            if (id.index() == 0 || id.index() > state.commit()) {
                continue;
            }
            SnapshotMetadata found = files.findSound(id, new ArrayList<>());
            if (found != null) {
                snapshot = found;
                return;
            }
            notes.add("the snapshot at index " + id.index() + " is recorded, but its file is missing or damaged in "
                    + location.snapshots());
        }
    }

    private static StorageException unreadable(MultiSegmentReader reader, CodecException e) {
        return reader.corrupt("a record of type " + reader.type(), String.valueOf(e.getMessage()));
    }
}
