package dev.coracle.wal.shared;

import dev.coracle.raft.Check;
import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryId;
import dev.coracle.raft.HardState;
import dev.coracle.raft.SnapshotMetadata;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The in-memory state of one Raft group's log in the shared log store. This class is thread-safe, and performs no I/O.
 *
 * <p>Each compaction of the shared journal, called a round, needs the state of all groups as of its start. This class
 * provides that by copy-on-write. Every change is passed the current round, and the first change in a new round first
 * saves a copy of the log.
 */
final class GroupLog {
    /** The maximum number of snapshot records to retain, even if the group never compacts its log. */
    private static final int KEPT_SNAPSHOTS = 16;

    private final long key;

    /**
     * The group's hard state. Its commit index is always between the last compacted index and the last index of the
     * group's log.
     */
    private HardState state = HardState.EMPTY;

    /**
     * The metadata of the group's snapshots, sorted by index. Each snapshot's index and term match an entry of the
     * group's log, or the entry just before the log's first one.
     */
    private final List<SnapshotMetadata> snapshots = new ArrayList<>();

    private GroupLogEntries chain = new GroupLogEntries(SnapshotMetadata.EMPTY.id());

    /** An uncommitted snapshot from the leader, or null. Its index is always above the commit index. */
    private GroupLogSnapshot.@Nullable Received received;

    /**
     * Identifies the last compaction of the shared journal for which this log has saved a copy of itself. A new group
     * starts with the latest compaction's ID, and so saves no copy for it.
     */
    private long imageRound;

    private @Nullable GroupLogSnapshot image;

    /**
     * The ID of the journal compaction that was current when the group was dropped, or {@link Long#MAX_VALUE} if it has
     * not been dropped.
     */
    private long droppedRound = Long.MAX_VALUE;

    private @Nullable GroupStorageException failure;

    /**
     * The index up to which entries may be deleted from disk. It never exceeds the index of a committed snapshot that
     * is durably recorded in the journal.
     */
    private long releasedIndex;

    private boolean dropDurable;

    GroupLog(long key, long round) {
        this.key = key;
        this.imageRound = round;
    }

    GroupLog(GroupLogSnapshot from) {
        this.key = from.key();
        this.state = from.state();
        this.snapshots.addAll(from.snapshots());
        this.chain = from.chain();
        this.received = from.received();
    }

    long key() {
        return key;
    }

    /**
     * Appends entries and then a hard state. If the entries would leave a gap or replace committed entries, this method
     * throws and changes nothing.
     *
     * @return whether the change must be synced. The result is false only if the change merely advances the commit
     *     index, and does not commit a new snapshot
     */
    synchronized boolean append(long round, HardState next, List<Entry> entries) {
        beforeChange(round);
        GroupLogSnapshot.Received pending = received;
        if (pending != null
                && !entries.isEmpty()
                && entries.get(0).index() <= pending.snapshot().index()) {
            pending = null;
        }
        GroupLogEntries target = pending == null ? chain : pending.chain();
        long last = requireContinuation(target, entries);
        boolean installs =
                pending != null && next.commit() >= pending.snapshot().index();
        if (!next.isEmpty()) {
            requireProgress(next, pending == null || installs ? last : chain.lastIndex());
        }

        received = pending;
        boolean replaces = !entries.isEmpty() && entries.get(0).index() <= target.lastIndex();
        for (Entry entry : entries) {
            target.append(entry);
        }
        if (replaces && pending == null) {
            snapshots.removeIf(snapshot -> !chain.terms().holds(snapshot.id()));
        }
        if (pending != null && installs) {
            chain = target;
            snapshots.clear();
            snapshots.add(pending.snapshot());
            received = null;
        }
        boolean mustSync = !entries.isEmpty();
        if (!next.isEmpty()) {
            mustSync |= next.term() != state.term()
                    || next.vote() != state.vote()
                    || newestSnapshot(next.commit()) > state.commit();
            state = next;
        }
        return mustSync;
    }

    /** Records a snapshot, and tells whether that changed anything. */
    synchronized boolean appendSnapshot(long round, SnapshotMetadata snapshot) {
        beforeChange(round);
        Check.that(snapshot.index() > 0, "a snapshot at index %d covers nothing", snapshot.index());
        if (snapshot.index() < chain.baseIndex()) {
            return false;
        }
        if (!chain.terms().holds(snapshot.id())) {
            Check.that(
                    snapshot.index() > state.commit(),
                    "the snapshot at index %d contradicts a committed entry of group %d",
                    snapshot.index(),
                    key);
            received = new GroupLogSnapshot.Received(snapshot, new GroupLogEntries(snapshot.id()));
            return true;
        }
        received = null;
        snapshots.removeIf(other -> other.index() == snapshot.index());
        snapshots.add(snapshot);
        snapshots.sort(Comparator.comparingLong(SnapshotMetadata::index));
        if (snapshots.size() > KEPT_SNAPSHOTS && snapshots.get(1).index() <= state.commit()) {
            snapshots.remove(0);
        }
        return true;
    }

    /** Discards the uncommitted snapshot from the leader, if there is one. Returns true if a snapshot was discarded. */
    synchronized boolean abandonReceived(long round) {
        if (received == null) {
            return false;
        }
        beforeChange(round);
        received = null;
        return true;
    }

    /**
     * Discards the log entries up to the given index. Returns true if some of the group's files on disk may now contain
     * only discarded entries, and so can be deleted.
     */
    synchronized boolean release(long round, long index) {
        if (index <= chain.baseIndex()) {
            // These entries are already gone from the log, for example because a snapshot from the leader replaced
            // them. Their files may still have to be deleted.
            boolean isNew = index > releasedIndex;
            releasedIndex = Math.max(releasedIndex, index);
            return isNew;
        }
        long covered = coveredIndex();
        Check.that(index <= covered, "group %d released up to %d, but its snapshot is at %d", key, index, covered);
        beforeChange(round);
        int before = chain.files().size();
        chain.release(index);
        releasedIndex = index;
        snapshots.removeIf(snapshot -> snapshot.index() < index);
        return chain.files().size() < before;
    }

    synchronized HostStorage.Extent extent() {
        return new HostStorage.Extent(state.commit(), chain.lastIndex());
    }

    /** Returns the index of the newest committed snapshot, or 0. */
    synchronized long coveredIndex() {
        return newestSnapshot(state.commit());
    }

    /**
     * Returns the index up to which the group's entries are no longer needed. For a dropped group, that is
     * {@code Long.MAX_VALUE}.
     */
    synchronized long baseIndex() {
        return isDropped() ? Long.MAX_VALUE : chain.baseIndex();
    }

    /**
     * Returns the entry files that must be kept; all others may be deleted. Returns null if no file may be deleted now.
     * That is the case if the group has been dropped, or if the snapshot that made older files obsolete is not durable
     * yet.
     */
    synchronized @Nullable List<EntryFileMetadata> neededFiles() {
        return !isDropped() && chain.baseIndex() <= releasedIndex ? chain.files() : null;
    }

    synchronized void drop(long round) {
        beforeChange(round);
        droppedRound = round;
        state = HardState.EMPTY;
        snapshots.clear();
        chain = new GroupLogEntries(SnapshotMetadata.EMPTY.id());
        received = null;
        failure = null;
    }

    synchronized boolean isDropped() {
        return droppedRound != Long.MAX_VALUE;
    }

    /** Notes that all of this group's journal records are durable, so that a crash cannot undo them. */
    synchronized void markDurable() {
        releasedIndex = chain.baseIndex();
        dropDurable = isDropped();
    }

    synchronized boolean isDropDurable() {
        return dropDurable;
    }

    synchronized boolean wasDroppedBefore(long round) {
        return droppedRound < round;
    }

    /**
     * Returns a copy of this log as of the start of the given journal compaction, or null if the group did not exist
     * then. Call this only once per compaction.
     */
    synchronized @Nullable GroupLogSnapshot takeImage(long round) {
        saveImage(round);
        GroupLogSnapshot taken = image;
        image = null;
        return taken;
    }

    /** Returns a copy of the current state of this group's log. */
    synchronized GroupLogSnapshot copy() {
        return new GroupLogSnapshot(
                key, state, List.copyOf(snapshots), chain.copy(), received == null ? null : received.copy());
    }

    /**
     * Records that background compaction has written entries to the given files, and drops those entries from memory.
     */
    synchronized void adopt(List<EntryFileMetadata> written) {
        if (!isDropped()) {
            chain.adopt(written);
        }
    }

    synchronized List<EntryFileMetadata> files() {
        return chain.files();
    }

    synchronized List<EntryId> terms() {
        return chain.terms().toList();
    }

    /** Returns the file that holds an entry, or null if the entry is in memory or not in the log. */
    synchronized @Nullable EntryFileMetadata fileOf(long index) {
        return chainOf(index).fileOf(index);
    }

    /**
     * Continues a read. If the next entries are in memory, adds them to {@code page} and returns null. If they are on
     * disk, returns the file from which the caller must read them.
     */
    synchronized @Nullable EntryFileMetadata fillOrLocate(SizeLimitedEntryCollector page) {
        GroupLogEntries source = chainOf(page.next());
        if (page.next() >= source.tailIndex()) {
            page.fill(source.tail());
        }
        return page.isFull() || page.next() >= source.tailIndex() ? null : source.fileOf(page.next());
    }

    synchronized long lowestWithin(long low, long high, long bytes) {
        return chainOf(high - 1).lowestWithin(low, high, bytes);
    }

    synchronized @Nullable GroupStorageException failure() {
        return failure;
    }

    /** Sets or clears the reason why the group cannot be used. */
    synchronized void setFailure(@Nullable GroupStorageException reason) {
        failure = isDropped() ? null : reason;
    }

    synchronized void requireUsable() throws GroupStorageException {
        if (failure != null) {
            throw failure;
        }
    }

    private GroupLogEntries chainOf(long index) {
        return received != null && index > received.snapshot().index() ? received.chain() : chain;
    }

    private long newestSnapshot(long commit) {
        long newest = 0;
        for (SnapshotMetadata snapshot : snapshots) {
            newest = snapshot.index() <= commit ? snapshot.index() : newest;
        }
        return newest;
    }

    private void beforeChange(long round) {
        Check.that(!isDropped(), "group %d was dropped, and its key must not be used again", key);
        saveImage(round);
    }

    private void saveImage(long round) {
        if (imageRound < round) {
            imageRound = round;
            image = isDropped() ? null : copy();
        }
    }

    /**
     * Checks that the entries can be appended to {@code target} without leaving a gap or replacing committed entries.
     * Returns the last index that {@code target} would have afterward.
     */
    private long requireContinuation(GroupLogEntries target, List<Entry> entries) {
        if (entries.isEmpty()) {
            return target.lastIndex();
        }
        long index = entries.get(0).index() - 1;
        Check.that(
                index >= state.commit() && index <= target.lastIndex(),
                "entry %d does not continue group %d, which is committed up to %d and ends at %d",
                index + 1,
                key,
                state.commit(),
                target.lastIndex());
        long term = target.terms().term(index);
        for (Entry entry : entries) {
            Check.that(
                    entry.index() == index + 1 && entry.term() >= term,
                    "entry %d of term %d does not follow entry %d of term %d",
                    entry.index(),
                    entry.term(),
                    index,
                    term);
            index = entry.index();
            term = entry.term();
        }
        return index;
    }

    private void requireProgress(HardState next, long lastIndex) {
        boolean keepsVote = next.term() > state.term() || state.vote() == 0 || next.vote() == state.vote();
        if (next.term() < state.term() || !keepsVote || next.commit() < state.commit() || next.commit() > lastIndex) {
            throw Check.fail("%s does not follow %s in group %d, which ends at %d", next, state, key, lastIndex);
        }
    }
}
