package dev.coracle.node;

import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryId;
import dev.coracle.raft.HardState;
import dev.coracle.raft.SnapshotMetadata;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The durable Raft log. Several appends can share one sync. Appended entries replace all existing entries from their
 * first index on. After recovery, only the storage writer's thread calls the store, unless a method says otherwise;
 * {@link #housekeeping} runs as a separate background worker.
 *
 * <p>Invariant: a crash never loses or changes data that was synced. Of the appends since the last sync, any prefix may
 * survive.
 */
public interface LogStore extends AutoCloseable {
    /**
     * The contents of a group's log when the store was opened.
     *
     * @param hardState the last stored hard state, or the empty one
     * @param snapshot the newest recorded snapshot that is committed and whose data exists, or the empty one
     * @param terms the snapshot's id, followed by the id of the first entry of each later term
     * @param lastIndex the index of the last entry, or the snapshot's index if no entry follows it
     */
    record Recovered(HardState hardState, SnapshotMetadata snapshot, List<EntryId> terms, long lastIndex) {}

    /**
     * Returns what a Raft group's log contained when this store was opened. Called once for each group, before its
     * first append, so the store need not keep the result.
     */
    Recovered recover(long group);

    /**
     * Tells which entries can still be {@linkplain #read read} after recovery, and what their terms are. This includes
     * old entries that the recovered snapshot covers. A leader sends those old entries to a member that is only
     * slightly behind, which saves sending a snapshot.
     *
     * <p>The list starts with the id (term and index) of the entry just before the first readable entry. It continues
     * with the id of the first entry of each later term. No entry may be missing between the first readable entry and
     * the recovered snapshot. So leave out entries that were replaced by a snapshot from a leader.
     *
     * <p>Called after {@link #recover}, before the group's first append.
     *
     * @return by default an empty list, which means that no entries before the snapshot are available
     */
    default List<EntryId> retainedTerms(long group) {
        return List.of();
    }

    /**
     * Reads synced entries from the range [low, high). Returns as many as fit into {@code maxSize} bytes by
     * {@link Entry#encodedSize}, but at least one. Returns none if the entries have been deleted or replaced. Any
     * thread may call this, even during an append.
     *
     * @throws StorageException if the disk fails or the stored data is damaged. The node repeats a read whose failure
     *     {@linkplain StorageException#isTemporary is temporary}
     */
    List<Entry> read(long group, long low, long high, long maxSize) throws StorageException;

    /**
     * Finds how far back from {@code high} the log fits into about {@code bytes} bytes on disk. Returns the lowest
     * index {@code i}, not below {@code low}, for which the entries in [i, high) fit. Any thread may call this.
     */
    long lowestWithin(long group, long low, long high, long bytes);

    /**
     * Ensures that the disk has room for a whole write before any part of it is appended. A write that fails halfway
     * stops the node, whereas a write that waits for room can still succeed.
     *
     * @param bytes an upper bound for the size of the write, including record headers
     * @return false if there is no room now; the caller must then append nothing, and ask again later
     */
    default boolean makeRoom(long group, long bytes) throws StorageException {
        return true;
    }

    /**
     * Appends the entries, and then the hard state unless it is empty. They are not durable until {@link #sync} is
     * called.
     *
     * @throws IllegalArgumentException if an entry is longer than {@link #maxEntryBytes}; nothing is written in that
     *     case
     */
    void append(long group, HardState hardState, List<Entry> entries) throws StorageException;

    /**
     * Appends a record with a snapshot's metadata to the log. The snapshot's data must already be durable. The record
     * is not durable until {@link #sync} is called.
     *
     * <p>NB: if the log has no entry with the snapshot's index and term, the snapshot comes from a leader and replaces
     * the log. A recovery that starts from such a snapshot must discard all entries appended before the record,
     * whatever their index, because they belong to another history.
     *
     * <p>However, a crash may lose the hard state that raises the commit index to the snapshot's index. Recovery then
     * ignores the snapshot, and must keep the entries appended before the record.
     */
    void appendSnapshot(long group, SnapshotMetadata snapshot) throws StorageException;

    /**
     * Makes all appended data durable, with one exception. If the last appends only raised the commit index, the store
     * may leave them for a later sync, because Raft treats that index as volatile (Figure 2).
     *
     * <p>A commit index that newly covers a recorded snapshot must be synced all the same. Otherwise the snapshot could
     * be lost in a crash, because recovery ignores a snapshot whose index is above the stored commit index.
     */
    void sync() throws StorageException;

    /**
     * Makes all appended data durable, including the latest commit index, which {@link #sync} may leave out. The node
     * calls this before a new configuration takes effect. A store whose {@code sync} delays the commit index must
     * override this method.
     */
    default void syncCommit() throws StorageException {
        sync();
    }

    /**
     * Returns the maximum size of an entry's data and {@linkplain Entry#context context bytes} together.
     * {@link #append} refuses a larger entry, which would stop the node, so the node accepts no larger proposals.
     */
    int maxEntryBytes();

    /**
     * Checks the size of an entry, for implementations of {@link #append}.
     *
     * @throws IllegalArgumentException if the entry has more than {@code maxBytes} bytes of data and context
     */
    static void requireLength(Entry entry, int maxBytes) {
        byte @Nullable [] context = entry.context();
        long bytes = (long) entry.payloadSize() + (context == null ? 0 : context.length);
        if (bytes > maxBytes) {
            throw new IllegalArgumentException("entry " + entry.index() + " has " + bytes
                    + " bytes and must not exceed the " + maxBytes + " that the log takes");
        }
    }

    /**
     * Allows the store to delete the entries up to {@code index}. They must be covered by a snapshot whose metadata is
     * durable in this log.
     */
    void release(long group, long index) throws StorageException;

    /**
     * Tells whether there is room for more proposals: the next segment file is prepared, and the free disk space is
     * above the configured minimum. Any thread may call this.
     */
    boolean hasSpace();

    /**
     * Returns about how many bytes the log can grow before {@link #hasSpace} becomes false, or at most 0 if it is false
     * already. A leader uses this to limit the entries that it keeps for lagging members. Any thread may call this, and
     * it must not block.
     */
    default long spareBytes() {
        return hasSpace() ? usableBytes() : 0;
    }

    /**
     * Returns the last measured {@linkplain Disk#usableSpace free space} on the log's disk, for monitoring, or
     * {@link Long#MAX_VALUE} if it is unknown. Any thread may call this, and it must not block.
     */
    default long usableBytes() {
        return Long.MAX_VALUE;
    }

    /**
     * Returns a counter that increases while {@link #makeRoom} is refusing writes and the store's background work is
     * making progress toward freeing space. The node then waits longer before it reports a hanging disk. Any thread may
     * call this, and it must not block.
     */
    default long progressTowardsRoom() {
        return 0;
    }

    /** Returns the number of syncs since the store was opened. Any thread may call this. */
    long syncs();

    /**
     * Returns the worker that does the store's background work, such as preparing the next segment file and deleting
     * old ones.
     */
    Agent housekeeping();

    @Override
    void close() throws StorageException;
}
