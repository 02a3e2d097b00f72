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
     * The contents of a Raft group's log when the store was opened.
     *
     * @param hardState the last stored hard state, or an empty hard state if there is none
     * @param snapshot the metadata of the newest committed snapshot whose data exists, or empty metadata if there is
     *     none
     * @param terms where each term begins: first the snapshot's term and index, and then the term and index of the
     *     first entry in each later term
     * @param lastIndex the index of the last entry, or the snapshot's index if no entry follows the snapshot
     */
    record Recovered(HardState hardState, SnapshotMetadata snapshot, List<EntryId> terms, long lastIndex) {}

    /**
     * Returns what a Raft group's log contained when this store was opened. Called once for each group, before its
     * first append, so the store need not keep the result.
     */
    Recovered recover(long group);

    /**
     * Returns the terms of all entries that can be {@linkplain #read read} after recovery, including entries that the
     * recovered snapshot already covers. A leader can send those older entries to a slightly lagging member instead of
     * a snapshot. This method is called after {@link #recover} and before the group's first append.
     *
     * <p>The first element is the term and index of the entry just before the first readable entry. Each further
     * element identifies the first entry of a later term. The entries must reach the recovered snapshot without a gap,
     * so omit entries that a snapshot from a leader has replaced.
     *
     * @return the list, or an empty list (the default) if no entries before the snapshot are available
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
     * Returns the first index of the longest range of entries that ends just before {@code high} and fits into roughly
     * {@code bytes} bytes on disk. The result is never less than {@code low}. Any thread may call this.
     */
    long lowestWithin(long group, long low, long high, long bytes);

    /**
     * Ensures that the disk has enough free space for a write. The node calls this before it appends, because it can
     * wait for free space, but must stop if a write fails halfway.
     *
     * @param bytes an upper bound for the size of the write, including record headers
     * @return false if there is not enough space now, in which case the caller must append nothing and retry later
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
     * <p>If the log has no entry with the snapshot's index and term, the snapshot came from a leader and replaces the
     * whole log. What recovery must then do depends on the stored commit index:
     *
     * <ul>
     *   <li>If the commit index has reached the snapshot's index, discard all entries that were appended before this
     *       record, even those with a higher index.
     *   <li>Otherwise a crash has lost the commit index update. Ignore the snapshot, and keep the earlier entries.
     * </ul>
     */
    void appendSnapshot(long group, SnapshotMetadata snapshot) throws StorageException;

    /**
     * Makes all appended data durable. As an optimization, the store may postpone syncing appends that only raise the
     * commit index, because Raft does not require the commit index to be durable.
     *
     * <p>The store must not postpone the sync if the commit index has just reached the index of a recorded snapshot.
     * Recovery ignores a snapshot beyond the stored commit index, so a crash would lose that snapshot.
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
                    + " bytes and must not exceed the " + maxBytes + " that the log accepts");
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
     * Returns a progress counter for freeing disk space. The store increments it while {@link #makeRoom} returns false
     * but cleanup is advancing. As long as the counter keeps increasing, the node delays reporting the disk as hung.
     * Any thread may call this, and it must not block.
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
