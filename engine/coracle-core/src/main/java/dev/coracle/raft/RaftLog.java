package dev.coracle.raft;

import dev.coracle.raft.Storage.CompactedException;
import dev.coracle.raft.Storage.UnavailableException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A server's view of the replicated log: the entries in storage, followed by the {@link Unstable} entries.
 *
 * <p>Invariant: {@code applied <= applying <= committed <= lastIndex()}, and the first three never decrease.
 */
final class RaftLog {
    private final Storage storage;
    private final Log log;
    private final RaftObserver observer;
    private final Unstable unstable;
    private final ConfChangeIndexes confChanges;

    /**
     * The maximum encoded size of the entries that have been handed to the application but not yet applied. At least 1.
     */
    private long maxApplyingSize;

    /** Whether storage is asynchronously fetching the next entries to apply. */
    private boolean fetchingCommitted;

    /** The number of committed entries that may be applied before storage has persisted them. */
    private long maxUnpersistedApply;

    /** The commit index: the highest log index known to be stored on a quorum. */
    private long committed;

    /** The highest log index that has been passed to the application for applying. */
    private long applying;

    /** The highest index known to be applied. */
    private long applied;

    private long applyingSize;

    /**
     * Whether delivery of committed entries to the application is paused because too many bytes are waiting to be
     * applied. Pausing avoids many small {@link Ready} batches.
     */
    private boolean applyingPaused;

    RaftLog(Storage storage, long maxApplyingSize, Log log, RaftObserver observer) {
        this.storage = storage;
        this.maxApplyingSize = maxApplyingSize;
        this.log = log;
        this.observer = observer;
        unstable = new Unstable(storage.lastIndex() + 1, log);
        confChanges = new ConfChangeIndexes(storage.lastIndex());
        committed = storage.firstIndex() - 1;
        applying = committed;
        applied = committed;
    }

    long committed() {
        return committed;
    }

    long applying() {
        return applying;
    }

    long applied() {
        return applied;
    }

    Unstable unstable() {
        return unstable;
    }

    void setMaxApplyingSize(long size) {
        maxApplyingSize = size;
        applyingPaused = applyingSize >= maxApplyingSize;
    }

    void setMaxUnpersistedApply(long entries) {
        maxUnpersistedApply = entries;
    }

    long firstIndex() {
        Snapshot snapshot = unstable.snapshot();
        return snapshot != null ? snapshot.index() + 1 : storage.firstIndex();
    }

    long lastIndex() {
        long last = unstable.lastIndexOrNone();
        return last != -1 ? last : storage.lastIndex();
    }

    EntryId lastId() {
        long index = lastIndex();
        long term = term(index);
        if (term < 0) {
            throw log.fatal("unexpected error when getting the last term at %d: %d", index, term);
        }
        return new EntryId(term, index);
    }

    /**
     * Returns the term of the entry at {@code index}. Returns {@link Storage#COMPACTED} if the entry has been
     * compacted, or {@link Storage#UNAVAILABLE} if the index is past the end of the log.
     */
    long term(long index) {
        long term = unstable.termOrNone(index);
        if (term != -1) {
            return term;
        }
        // The term of the last compacted entry (firstIndex - 1) is still known, because the AppendEntries consistency
        // check needs it.
        if (index + 1 < firstIndex()) {
            return Storage.COMPACTED;
        }
        return index > lastIndex() ? Storage.UNAVAILABLE : storage.term(index);
    }

    /** Returns the term of the entry at {@code index}, or 0 if the log has no such entry. */
    long termOrZero(long index) {
        return Math.max(term(index), 0);
    }

    boolean matches(long term, long index) {
        return term(index) == term;
    }

    boolean isUpToDate(EntryId candidate) {
        return candidate.isAtLeast(lastId());
    }

    /**
     * Appends entries if this log contains the preceding entry ({@code prevTerm}, {@code prevIndex}) (§5.3).
     *
     * @return the last index that now matches the leader's log, or -1 if the preceding entry does not match
     */
    long maybeAppend(long prevTerm, long prevIndex, List<Entry> entries, long leaderCommit) {
        if (!matches(prevTerm, prevIndex)) {
            return -1;
        }
        int conflict = findConflict(entries);
        if (conflict < entries.size()) {
            long index = entries.get(conflict).index();
            if (index <= committed) {
                throw conflict(index);
            }
            append(entries.subList(conflict, entries.size()));
        }
        long last = prevIndex + entries.size();
        commitTo(Math.min(leaderCommit, last));
        return last;
    }

    /**
     * Checks that the entries sent by the leader do not conflict with this log's committed entries (§5.4.3). A conflict
     * means that the leader's log is damaged and has lost committed entries. etcd omits this check, so an etcd follower
     * would acknowledge the append.
     */
    void checkCommitted(long prevTerm, long prevIndex, List<Entry> entries) {
        checkCommitted(prevTerm, prevIndex);
        for (int i = 0; i < entries.size() && entries.get(i).index() <= committed; i++) {
            checkCommitted(entries.get(i).term(), entries.get(i).index());
        }
    }

    private void checkCommitted(long leadersTerm, long index) {
        long term = term(index);
        if (term >= 0 && term != leadersTerm) {
            throw conflict(index);
        }
    }

    private Check.BrokenInvariantException conflict(long index) {
        return log.lostEntries(true, "entry %d conflict with committed entry [committed(%d)]", index, committed);
    }

    /**
     * Appends entries, overwriting any existing entries from the first new entry's index on. Returns the log's last
     * index.
     */
    long append(List<Entry> entries) {
        if (!entries.isEmpty()) {
            long after = entries.get(0).index() - 1;
            if (after < committed) {
                throw log.fatal("after(%d) is out of range [committed(%d)]", after, committed);
            }
            unstable.truncateAndAppend(entries);
            confChanges.appended(entries, applied);
        }
        return lastIndex();
    }

    /**
     * Returns the position in the given list of the first entry that is missing from this log, or that has a different
     * term in this log. Returns the list's size if all entries match.
     */
    private int findConflict(List<Entry> entries) {
        for (int i = 0; i < entries.size(); i++) {
            Entry entry = entries.get(i);
            if (!matches(entry.term(), entry.index())) {
                if (entry.index() <= lastIndex()) {
                    log.info(
                            "found conflict at index %d [existing term: %d, conflicting term: %d]",
                            entry.index(), termOrZero(entry.index()), entry.term());
                }
                return i;
            }
        }
        return entries.size();
    }

    /**
     * Finds the last entry that could match another server's log, given that the other log has {@code term} at
     * {@code index}. That is the last entry at or before {@code index} whose term is at most {@code term}. If the term
     * of the entry found is unknown, the returned ID has term 0.
     */
    EntryId findConflictByTerm(long index, long term) {
        for (long i = index; i > 0; i--) {
            long ours = term(i);
            if (ours < 0) {
                return new EntryId(0, i);
            }
            if (ours <= term) {
                return new EntryId(ours, i);
            }
        }
        return new EntryId(0, 0);
    }

    /**
     * Advances the commit index to {@code index} if the entry at that index has the given term, and returns true if it
     * advanced. A leader must pass its current term (§5.4.2).
     */
    boolean maybeCommit(long term, long index) {
        if (term != 0 && index > committed && matches(term, index)) {
            commitTo(index);
            return true;
        }
        return false;
    }

    void commitTo(long index) {
        if (index <= committed) {
            return;
        }
        if (index > lastIndex()) {
            throw log.lostEntries(
                    false,
                    "tocommit(%d) is out of range [lastIndex(%d)]. Was the raft log corrupted, truncated, or lost?",
                    index,
                    lastIndex());
        }
        committed = index;
        observer.onCommit(index);
    }

    /** Restores the persisted commit index at startup. */
    void loadCommitted(long index) {
        committed = index;
    }

    void appliedTo(long index, long size) {
        if (index > committed || index < applied) {
            throw log.fatal("applied(%d) is out of range [prevApplied(%d), committed(%d)]", index, applied, committed);
        }
        applied = index;
        applying = Math.max(applying, index);
        applyingSize = Math.max(applyingSize - size, 0);
        applyingPaused = applyingSize >= maxApplyingSize;
    }

    /** Records that the committed entries up to {@code index} have been passed to the application for applying. */
    void acceptApplying(long index, long size, boolean allowUnstable) {
        if (index > committed) {
            throw log.fatal(
                    "applying(%d) is out of range [prevApplying(%d), committed(%d)]", index, applying, committed);
        }
        applying = index;
        applyingSize += size;
        applyingPaused = applyingSize >= maxApplyingSize || index < maxAppliable(allowUnstable);
    }

    /**
     * Returns the next committed entries to apply, up to the size limit. Entries that are not yet persisted are
     * included only if {@code allowUnstable} is true. The caller must then persist those entries before applying them.
     */
    List<Entry> nextCommitted(boolean allowUnstable) {
        if (!hasNextCommitted(allowUnstable)) {
            return List.of();
        }
        long room = maxApplyingSize - applyingSize;
        if (room <= 0) {
            throw log.fatal("applying entry size (%d-%d)=%d not positive", maxApplyingSize, applyingSize, room);
        }
        try {
            List<Entry> entries = slice(applying + 1, maxAppliable(allowUnstable) + 1, room, EntryFetch.TO_APPLY);
            fetchingCommitted = entries == null;
            return entries == null ? List.of() : entries;
        } catch (CompactedException compacted) {
            throw log.fatal(
                    "unexpected error when getting unapplied entries from %d: %s",
                    applying + 1, compacted.getMessage());
        }
    }

    boolean hasNextCommitted(boolean allowUnstable) {
        // A pending snapshot must be applied before any later entry.
        return !applyingPaused
                && !fetchingCommitted
                && unstable.snapshot() == null
                && applying < maxAppliable(allowUnstable);
    }

    /** Records that storage has finished fetching the next entries to apply. */
    void committedFetched() {
        fetchingCommitted = false;
    }

    private long maxAppliable(boolean allowUnstable) {
        if (allowUnstable) {
            return committed;
        }
        long stored = unstable.offset() - 1;
        return committed - stored <= maxUnpersistedApply ? committed : stored + maxUnpersistedApply;
    }

    /** Checks whether a received snapshot has yet to be persisted. */
    boolean hasPendingSnapshot() {
        return unstable.snapshot() != null;
    }

    /**
     * Returns a snapshot to send to a follower, or null if no snapshot with an index of at least {@code atLeast} is
     * available.
     */
    @Nullable
    Snapshot snapshot(long atLeast, long to) {
        Snapshot pending = unstable.snapshot();
        return pending != null && pending.index() >= atLeast ? pending : storage.snapshot(atLeast, to);
    }

    /** Replaces the whole log with a snapshot. */
    void restore(Snapshot snapshot) {
        log.info("log [%s] starts to restore snapshot [index: %d, term: %d]", this, snapshot.index(), snapshot.term());
        committed = snapshot.index();
        fetchingCommitted = false;
        unstable.restore(snapshot);
        confChanges.forgetFrom(0);
        observer.onCommit(committed);
        observer.onSnapshotRestored(snapshot.index(), snapshot.term());
    }

    /**
     * Returns the entries from {@code index} on, limited to {@code maxSize} bytes. The first entry is returned even if
     * it exceeds the limit. Returns null if storage must first load the entries asynchronously.
     */
    @Nullable
    List<Entry> entriesFrom(long index, long maxSize, EntryFetch fetch) throws CompactedException {
        return slice(index, lastIndex() + 1, maxSize, fetch);
    }

    /**
     * Checks whether any unapplied entry with an index in [low, high) is a configuration change. Entries that were
     * appended since startup have already been examined. Older entries are read from storage the first time that they
     * are needed, a page at a time to limit memory use.
     */
    boolean anyConfChange(long low, long high) {
        long next = Math.max(confChanges.unreadFrom(), Math.max(applied + 1, firstIndex()));
        long end = Math.min(high, confChanges.unreadEnd());
        while (next < end && !confChanges.anyIn(low, high)) {
            try {
                confChanges.read(slice(next, end, maxApplyingSize));
            } catch (CompactedException compacted) {
                throw log.fatal("error scanning unapplied entries [%d, %d): %s", low, high, compacted.getMessage());
            }
            next = confChanges.unreadFrom();
        }
        return confChanges.anyIn(low, high);
    }

    /**
     * Returns the entries in [low, high), limited to {@code maxSize} bytes. The first entry is returned even if it
     * exceeds the limit.
     */
    List<Entry> slice(long low, long high, long maxSize) throws CompactedException {
        List<Entry> entries = slice(low, high, maxSize, null);
        if (entries == null) {
            throw Check.fail("storage gave no entries [%d, %d) and was not asked to fetch them", low, high);
        }
        return entries;
    }

    /**
     * Returns the entries in [low, high), limited to {@code maxSize} bytes. If {@code fetch} is not null, storage may
     * load the entries asynchronously, in which case this method returns null.
     */
    private @Nullable List<Entry> slice(long low, long high, long maxSize, @Nullable EntryFetch fetch)
            throws CompactedException {
        if (low > high) {
            throw log.fatal("invalid slice %d > %d", low, high);
        }
        long first = firstIndex();
        if (low < first) {
            throw CompactedException.INSTANCE;
        }
        if (high > lastIndex() + 1) {
            throw log.fatal("slice[%d,%d) out of bound [%d,%d]", low, high, first, lastIndex());
        }
        if (low == high) {
            return List.of();
        }
        long border = unstable.offset();
        if (low >= border) {
            return Entries.limit(unstable.slice(low, high), maxSize);
        }
        long cut = Math.min(high, border);
        List<Entry> stored;
        try {
            stored = fetch == null ? storage.entries(low, cut, maxSize) : storage.entries(low, cut, maxSize, fetch);
        } catch (UnavailableException unavailable) {
            throw log.fatal("entries[%d:%d) is unavailable from storage", low, cut);
        }
        if (stored == null) {
            return null;
        }
        // Return only the entries from storage if they cover the whole range or have reached the size limit. Otherwise,
        // continue with the entries that are not yet persisted.
        if (high <= border || stored.size() < cut - low) {
            return stored;
        }
        long size = Entries.encodedSize(stored);
        if (size >= maxSize) {
            return stored;
        }
        List<Entry> rest = Entries.limit(unstable.slice(border, high), maxSize - size);
        if (rest.size() == 1 && size + rest.get(0).limitedSize() > maxSize) {
            return stored;
        }
        return Entries.concat(stored, rest);
    }

    @Override
    public String toString() {
        return "committed=" + committed + ", applied=" + applied + ", applying=" + applying + ", unstable.offset="
                + unstable.offset() + ", unstable.offsetInProgress=" + unstable.offsetInProgress()
                + ", len(unstable.Entries)=" + unstable.size();
    }
}
