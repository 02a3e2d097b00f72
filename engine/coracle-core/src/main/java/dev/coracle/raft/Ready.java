package dev.coracle.raft;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A batch of work that a Raft server asks its caller to do: state to store, entries to apply and messages to send.
 *
 * <p>In synchronous mode, the caller must do the following in order:
 *
 * <ol>
 *   <li>Store {@code hardState}, {@code entries} and {@code snapshot}, and sync if {@code mustSync} is set or there is
 *       a snapshot.
 *   <li>Send {@code messages}. A leader's {@link Message.Append}s may be sent earlier (thesis §10.2.1).
 *   <li>Apply the snapshot, and then {@code committedEntries}.
 *   <li>Call {@link RawNode#advance}.
 * </ol>
 *
 * <p>In asynchronous mode, {@code messages} includes that work as at most one {@link Message.StorageAppend} and one
 * {@link Message.StorageApply}, and all messages may be sent immediately.
 *
 * @param softState the new leader and role, or null if they have not changed
 * @param hardState the hard state to store, or {@link HardState#EMPTY} if it has not changed
 * @param readStates the confirmed read index requests
 * @param entries the entries to store
 * @param snapshot the snapshot to store and apply, or {@link Snapshot#EMPTY}
 * @param committedEntries the entries to apply
 * @param messages the messages to send, in order
 * @param mustSync whether the hard state and the entries must be synced before the messages are sent
 */
public record Ready(
        @Nullable SoftState softState,
        HardState hardState,
        List<ReadState> readStates,
        List<Entry> entries,
        Snapshot snapshot,
        List<Entry> committedEntries,
        List<Message> messages,
        boolean mustSync) {
    /**
     * Returns the snapshot to store and apply, or {@link Snapshot#EMPTY}. <strong>With Coracle's transports, its
     * {@link Snapshot#data() data} is empty</strong>, unlike in etcd. The transport has already written the data to the
     * {@code SnapshotStore}, so restore the state from there.
     */
    @Override
    public Snapshot snapshot() {
        return snapshot;
    }
}
