package dev.coracle.node;

import dev.coracle.raft.ConfChangeV2;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.SnapshotMetadata;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import org.jspecify.annotations.Nullable;

/**
 * The application's replicated state. A single thread applies the committed entries to it in log order, so all nodes
 * apply the same sequence. An exception from {@code apply} or {@code restore} stops the node, because continuing could
 * make its state diverge from that of the other nodes.
 */
public interface StateMachine {
    /**
     * An unchanging view of the state as of one log index, which can be written out while later entries are applied.
     */
    interface PinnedSnapshot extends AutoCloseable {
        /**
         * Writes this unchanging view of the state to {@code out}. Called once, and not on the thread that applies
         * entries.
         */
        void writeTo(OutputStream out) throws IOException;

        /**
         * Returns the total size of any files that were copied for this snapshot, not counting the bytes written to the
         * stream. Called after {@link #writeTo}.
         */
        default long copiedBytes() {
            return 0;
        }

        /**
         * Frees the resources that this view of the state holds. Called by the thread that wrote the snapshot, even if
         * writing failed or never began.
         */
        @Override
        void close();
    }

    /** Called before any entry is applied, if the node starts without a snapshot to {@link #restore}. */
    default void beginEmpty() throws StorageException {}

    /**
     * Applies a committed entry that carries data.
     *
     * @return the result for the proposer's reply, which is used only on the node that proposed the entry; returning a
     *     {@link Failure} fails the request
     */
    @Nullable
    Object apply(long index, long term, byte[] data);

    /**
     * Applies a committed entry that carries data and possibly a context, which is extra data from the proposer. The
     * node calls only this overload. The default ignores the context and calls {@link #apply(long, long, byte[])}.
     *
     * <p>The context is null if the entry has none. Entries in etcd's format never have one. Do not modify the context,
     * because several entries may share the array.
     */
    default @Nullable Object apply(long index, long term, byte[] data, byte @Nullable [] context) {
        return apply(index, term, data);
    }

    /** Called when a configuration change takes effect at {@code index}, with the resulting configuration. */
    default void configurationChanged(long index, ConfChangeV2 change, ConfState configuration) {}

    /**
     * Returns true if the state machine allows a snapshot to be taken now, as it does by default. If the result is
     * true, the node calls {@link #snapshot} unless it stops first. Otherwise the node asks again later. The event
     * loop's thread calls this, so it must be thread-safe and must not block.
     */
    default boolean reserveSnapshot() {
        return true;
    }

    /**
     * Returns the lowest log index that the state machine still needs. The log retains entries from this index on, even
     * if a snapshot covers them, as long as the disk has space. The default, {@link Long#MAX_VALUE}, retains nothing.
     * The event loop's thread calls this, so it must be thread-safe and must not block.
     */
    default long firstNeededIndex() {
        return Long.MAX_VALUE;
    }

    /** Captures the state as of the last applied entry, to be written later. It must return quickly. */
    PinnedSnapshot snapshot();

    /**
     * Captures the state like {@link #snapshot()}, and also receives the snapshot's index, term and configuration. The
     * node calls only this overload.
     */
    default PinnedSnapshot snapshot(SnapshotMetadata metadata) {
        return snapshot();
    }

    /**
     * Returns the total size of any separate files that belong to the snapshot last written or restored. The snapshot's
     * data stream is not counted. The event loop's thread calls this, so it must be thread-safe and must not block.
     */
    default long snapshotFileBytes() {
        return 0;
    }

    /**
     * Returns a description of a fault that prevents this state machine from sending snapshots to other members, or
     * null if there is none. Report only faults that taking a new snapshot would not fix. The event loop's thread calls
     * this, so it must be thread-safe and must not block.
     *
     * <p>While there is a fault:
     *
     * <ul>
     *   <li>The node reports the description as a warning, and avoids being the leader if it can.
     *   <li>The node does not take a new snapshot in response to a failed snapshot transfer.
     *   <li>{@link RaftNode#snapshot} fails if no entry has been applied since the last snapshot.
     * </ul>
     */
    default @Nullable String snapshotFault() {
        return null;
    }

    /**
     * Returns the index of an applied entry that no later start should replay, or 0. Unless a snapshot covers that
     * entry, the node takes one, and retries with exponential backoff. The event loop's thread calls this, so it must
     * be thread-safe and must not block.
     */
    default long indexToCover() {
        return 0;
    }

    /**
     * Returns whether a written snapshot must not take effect yet, because a later entry of the same term may show that
     * its state is wrong. The node keeps applying entries and asks again. It stops waiting once it has applied an entry
     * of a later term, if it lacks disk space, or if a snapshot is requested while there is no leader. The event loop's
     * thread calls this, so it must be thread-safe and must not block.
     */
    default boolean awaitsConfirmation(SnapshotMetadata metadata) {
        return false;
    }

    /**
     * Describes how the applied entries have shown the state to be wrong, or returns null. The node then discards the
     * snapshots that it writes. The event loop's thread calls this, so it must be thread-safe and must not block.
     */
    default @Nullable String contradiction() {
        return null;
    }

    /**
     * Describes what the apply thread is doing if it is running application code that does not belong to a log entry,
     * such as code in a {@link Reply} callback. An example result is "running a command". Returns null if no such code
     * is running. If the apply thread hangs, the node includes the description in its warning.
     *
     * <p>This method is called on the event loop's thread, so it must be thread-safe and must not block.
     */
    default @Nullable String unloggedWork() {
        return null;
    }

    /**
     * Replaces the state with that of a snapshot. If this throws an exception whose cause is a
     * {@link StorageException}, the node reports that cause.
     */
    void restore(SnapshotMetadata metadata, InputStream data) throws IOException;

    /**
     * Continues from the state that was offered with {@link NodeConfig.Builder#keptState}. If the node accepts that
     * state, this is its first call.
     *
     * @param kept the offered state, with the snapshot that the node has found
     */
    default void resume(KeptState kept) throws StorageException {
        throw new UnsupportedOperationException("the state machine keeps no state");
    }

    /**
     * Called once after the node has stopped, as the last call from the thread that applies entries. It must not throw.
     */
    default void end() {}
}
