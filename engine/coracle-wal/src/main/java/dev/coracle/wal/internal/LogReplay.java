package dev.coracle.wal.internal;

import dev.coracle.codec.CodecException;
import dev.coracle.node.LogStore.Recovered;
import dev.coracle.node.StorageException;
import dev.coracle.node.storage.TermIndex;
import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryId;
import dev.coracle.raft.EntryType;
import dev.coracle.raft.HardState;
import dev.coracle.raft.SnapshotMetadata;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Reconstructs a Raft log from the records of a {@link MultiSegmentReader}. An entry record overwrites all earlier entries
 * from
 * its index on. A snapshot record whose index and term match an existing entry leaves the log unchanged. Any other
 * snapshot
 * came from the leader and replaces the log, which continues after the snapshot's index:
 *
 * <pre>
 *   entries 48 49 50   snapshot 100   entries 101 102   state commit 100
 * </pre>
 *
 * <p>A leader's snapshot takes effect only once a hard state record commits it, because a crash may have interrupted
 * its
 * installation. If another snapshot, or an entry at or below the snapshot's index, comes first, the snapshot is ignored
 * and
 * the previous log continues.
 */
public final class LogReplay {
    /** A contiguous range of log entries, with their terms and file positions. */
    private static final class Log {
        /**
         * The terms of the entries, including that of the entry just before the first one. If that term is unknown, it
         * is stored as 0.
         */
        private final TermIndex terms;

        /**
         * Whether this log starts directly after a snapshot. If so, a later record cannot overwrite any entry that the
         * snapshot covers.
         */
        private final boolean afterSnapshot;

        private final EntryIndex places = new EntryIndex();

        Log(EntryId base, boolean afterSnapshot) {
            this.terms = new TermIndex(base);
            this.afterSnapshot = afterSnapshot;
        }

        long baseIndex() {
            return terms.baseIndex();
        }

        long lastIndex() {
            return terms.lastIndex();
        }

        /**
         * Returns the term at a log index, which may be the index just before the first entry. Returns 0 if the term is
         * unknown.
         */
        long term(long index) {
            return terms.term(index);
        }

        boolean contains(EntryId id) {
            if (id.index() < baseIndex() || id.index() > lastIndex()) {
                return false;
            }
            long term = term(id.index());
            return term == id.term() || (term == 0 && !afterSnapshot);
        }
    }

    private final MultiSegmentReader records;
    private Log log;

    /**
     * The log as it was before it was replaced by a snapshot from a leader. The replay goes back to this log if that
     * snapshot is never committed. Null unless such a snapshot is waiting to be committed.
     */
    private @Nullable Log interrupted;

    private boolean endsInterrupted;

    /** The running checksum of all data before the current record. */
    private int checksumBefore;

    private HardState state = HardState.EMPTY;

    /** The commit index in the second-to-last hard state record read so far. */
    private long earlierCommit;

    private final Set<EntryId> snapshots = new LinkedHashSet<>();

    /**
     * The snapshots from a leader that were recorded but never committed. Recovery must not use them, because the log
     * may have different entries at their indexes. That happens if the cluster was later restored from a single member.
     */
    private final Set<EntryId> abandoned = new HashSet<>();

    /** Creates a replay that starts at the segment with the given name. */
    public LogReplay(MultiSegmentReader records, SegmentName first) {
        this.records = records;
        this.log = new Log(new EntryId(0, Math.max(first.index() - 1, 0)), false);
    }

    /** Reads all records. */
    public void run() throws StorageException {
        while (next()) {
            try {
                switch (records.type()) {
                    case METADATA, CHECKSUM -> {}
                    case ENTRY -> onEntry(records.entryHead());
                    case STATE -> onState(StateRecordCodec.INSTANCE.decode(records.requireData()));
                    case SNAPSHOT ->
                        onSnapshot(SnapshotRecordCodec.INSTANCE
                                .decode(records.requireData())
                                .id());
                }
            } catch (CodecException e) {
                throw records.corrupt("a record of type " + records.type(), String.valueOf(e.getMessage()));
            }
        }
        if (interrupted != null) {
            takeUp(interrupted);
            endsInterrupted = true;
        }
        requireEnd(state.commit(), "which are committed");
        requireEnd(records.provenIndex(), "which intact records after the damage mark as committed");
    }

    private boolean next() throws StorageException {
        checksumBefore = records.checksum();
        return records.next();
    }

    private void requireEnd(long index, String why) throws StorageException {
        if (index > log.lastIndex()) {
            throw StorageExceptionFactory.corrupt(
                    records.segment().path(),
                    records.end(),
                    "entries up to " + index + ", " + why,
                    "the end of the log at " + log.lastIndex()
                            + (records.tornTail() == null ? "" : " and " + records.tornTail()));
        }
    }

    /**
     * Returns the recovered log. It starts from the newest snapshot that is committed, is undamaged, and connects to
     * the log's entries without a gap.
     *
     * @param damaged receives any newer snapshots that were skipped because they are damaged
     * @throws StorageException if there is no usable snapshot
     */
    public Recovered recover(SnapshotFiles files, List<EntryId> damaged) throws StorageException {
        List<EntryId> candidates = new ArrayList<>(snapshots);
        candidates.sort(Comparator.comparingLong(EntryId::index)
                .thenComparingLong(EntryId::term)
                .reversed());
        for (EntryId id : candidates) {
            if (id.index() > state.commit() || id.index() < log.baseIndex()) {
                continue;
            }
            if (!log.contains(id) && abandoned.contains(id)) {
                continue;
            }
            if (!log.contains(id)) {
                throw StorageExceptionFactory.corrupt(
                        records.segment().path(),
                        records.end(),
                        "the term of the snapshot at index " + id.index() + " to be " + log.term(id.index()),
                        "a snapshot record of term " + id.term());
            }
            SnapshotMetadata found = id.index() == 0 ? SnapshotMetadata.EMPTY : files.findSound(id, damaged);
            if (found != null) {
                return new Recovered(state, found, log.terms.listBehind(found.id()), log.lastIndex());
            }
        }
        throw new StorageException(records.segment().path().getParent() + " cannot be used: its log begins after index "
                + log.baseIndex() + " and is committed up to " + state.commit() + ", but of the snapshots " + candidates
                + " none in between is present and intact in " + files.directory()
                + (damaged.isEmpty() ? "" : "; damaged are " + damaged)
                + ". Restore the snapshot's file, or remove this node from the cluster and let it join again"
                + " under a new id with an empty directory");
    }

    /**
     * Checks whether the log ends with a leader's snapshot that was never committed. If so, the caller must append
     * another record for the older snapshot that recovery has used instead. Without that record, a later recovery could
     * treat new entries as following the uncommitted snapshot.
     */
    public boolean endsInterrupted() {
        return endsInterrupted;
    }

    /**
     * Returns the terms of the log's entries as a list of entry IDs. The list starts at the first index whose term is
     * known.
     */
    public List<EntryId> knownTerms() {
        long base = log.baseIndex();
        if (base == 0 || log.afterSnapshot) {
            return log.terms.toList();
        }
        // Start the list at the log's first entry. The term of the preceding entry is unknown, because its segment has
        // been deleted.
        return base == log.lastIndex() ? List.of() : log.terms.listBehind(new EntryId(log.term(base + 1), base + 1));
    }

    /** Returns the index of the entries' file positions. */
    public EntryIndex places() {
        return log.places;
    }

    public long lastIndex() {
        return log.lastIndex();
    }

    /** Returns the term of the last entry, or 0 if it is unknown. */
    public long lastTerm() {
        return log.term(log.lastIndex());
    }

    /** Returns the last hard state, or the empty one if there is none. */
    public HardState state() {
        return state;
    }

    /** Discards an uncommitted snapshot from a leader, and continues with the log as it was before that snapshot. */
    private void takeUp(Log before) {
        abandoned.add(new EntryId(log.term(log.baseIndex()), log.baseIndex()));
        log = before;
        interrupted = null;
    }

    private void onEntry(EntryHeaderParser entry) throws StorageException, CodecException {
        long index = entry.index();
        if (interrupted != null && index <= log.baseIndex()) {
            takeUp(interrupted);
        }
        if (index <= log.baseIndex()) {
            if (log.afterSnapshot || index == 0) {
                throw records.corrupt("an entry above index " + log.baseIndex(), "index " + index);
            }
            // This entry overwrites one that was in a deleted segment. It thereby replaces all entries read so far, so
            // restart the log at this entry.
            log = new Log(new EntryId(0, index - 1), false);
        }
        if (state.commit() > log.lastIndex()) {
            throw records.corrupt(
                    "a snapshot or a log that reaches the commit index " + state.commit() + " of the state before",
                    "an entry, with the log at " + log.lastIndex());
        }
        if (index > log.lastIndex() + 1) {
            throw records.corrupt("an entry of index " + (log.lastIndex() + 1) + " or below", "index " + index);
        }
        if (entry.term() < log.term(index - 1)) {
            throw records.corrupt(
                    "term " + log.term(index - 1) + " or above at index " + index, "term " + entry.term());
        }
        if (entry.type() == EntryType.CONF_CHANGE && !entry.hasPayload()) {
            throw records.corrupt("a configuration change with data at index " + index, "one without");
        }
        if (index <= log.lastIndex()) {
            if (entry.term() == log.term(index) && !records.entry().equals(written(index))) {
                // A leader creates at most one entry per index in its term (§5.3, log matching).
                throw records.corrupt(
                        "the entry " + index + " of term " + entry.term() + " as it was written before", "another one");
            }
            if (index <= state.commit() && entry.term() != log.term(index)) {
                throw records.corrupt(
                        "the committed entry " + index + " to keep its term " + log.term(index),
                        "term " + entry.term());
            }
        }
        log.places.add(index, records.segment(), records.offset(), checksumBefore);
        log.terms.append(index, entry.term());
    }

    /**
     * Reads the entry that was previously written at the given index from its segment file, or returns null if there is
     * none. This is needed only when an index is written twice, which is rare, so the cost of the read does not matter.
     */
    private @Nullable Entry written(long index) throws StorageException {
        log.places.flushed(records.segment(), records.offset());
        try {
            List<Entry> found = log.places.read(index, index + 1, 0);
            return found.isEmpty() ? null : found.get(0);
        } catch (IOException e) {
            throw StorageExceptionFactory.failed("read", records.segment().path(), e);
        }
    }

    private void onState(HardState next) throws StorageException {
        if (next.term() < state.term()) {
            throw records.corrupt("a state of term " + state.term() + " or above", "term " + next.term());
        }
        if (next.commit() < state.commit()) {
            throw records.corrupt("a state of commit index " + state.commit() + " or above", "commit " + next.commit());
        }
        if (next.term() == state.term() && state.vote() != 0 && next.vote() != state.vote()) {
            throw records.corrupt(
                    "the vote of term " + state.term() + " to stay " + Long.toUnsignedString(state.vote()),
                    "vote " + Long.toUnsignedString(next.vote()));
        }
        earlierCommit = state.commit();
        state = next;
        if (state.commit() >= log.baseIndex()) {
            interrupted = null;
        }
    }

    private void onSnapshot(EntryId id) throws StorageException {
        if (interrupted != null) {
            takeUp(interrupted);
        }
        snapshots.add(id);
        if (id.index() < log.baseIndex() || log.contains(id)) {
            return;
        }
        // A snapshot must not conflict with an entry that was already committed. To decide what was committed, use the
        // second-to-last hard state. etcd 3.4 writes the hard state that commits a received snapshot before the
        // snapshot's record, so the last hard state may already include this snapshot.
        if (id.index() <= log.lastIndex() && id.index() <= earlierCommit) {
            throw records.corrupt(
                    "a snapshot of term " + log.term(id.index()) + " at the committed index " + id.index(),
                    "term " + id.term());
        }
        if (id.index() > state.commit()) {
            interrupted = log;
        }
        log = new Log(id, true);
    }
}
