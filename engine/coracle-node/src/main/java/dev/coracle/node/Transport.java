package dev.coracle.node;

import dev.coracle.raft.Message;
import java.util.List;

/**
 * Carries messages between nodes. A transport may lose, delay, duplicate and reorder messages. It never blocks its
 * caller, and its queues are bounded: a message that cannot be queued is dropped, and its peer is reported as
 * unreachable.
 *
 * <p>A {@link Message.InstallSnapshot} is sent together with the snapshot's data from the sender's
 * {@link SnapshotStore}. The receiving transport stores the data durably before it delivers the message, and the
 * sending transport reports the outcome. Once the data is stored, the message must be delivered even if the sender is
 * gone, so that the node can record or delete the snapshot.
 */
public interface Transport extends AutoCloseable {
    /**
     * Receives the messages and reports that a transport has for a node. Any thread may call these methods. They never
     * block, but the node may do some of its work on the calling thread.
     */
    interface Inbound {
        /**
         * Delivers a message. The transport must already have checked its sender and receiver against the connection.
         *
         * @return false if the node's queue is full; the message was not accepted, and the transport should pause
         *     reading
         */
        boolean offer(long group, Message message);

        /**
         * Delivers several messages that arrived together, in order, so that the node can handle them as one batch.
         *
         * @return the number of messages accepted, counted from the start of the list
         */
        default int offer(long group, List<Message> messages) {
            int count = 0;
            while (count < messages.size() && offer(group, messages.get(count))) {
                count++;
            }
            return count;
        }

        /**
         * Delivers the application data that a peer attached to a heartbeat with {@link Transport#sendNote}. The node
         * may drop it.
         */
        default void offerNote(long group, long from, byte[] note) {}

        /** Reports that messages to a peer could not be delivered. */
        void unreachable(long group, long peer);

        /**
         * Reports that a working connection to a peer has closed and a new one was refused, so the peer's process has
         * probably ended. A transport reports this once for each working connection that closes. The report is only a
         * hint for {@link NodeConfig.Builder#fastFailover}, and may be wrong or missing.
         */
        default void connectionRefused(long group, long peer) {}

        /** Reports that a snapshot transfer to a peer has succeeded or failed. */
        void snapshotStatus(long group, long peer, boolean failed);
    }

    /** Starts delivering received messages to {@code inbound}. Called once. */
    void start(Inbound inbound);

    /** Queues a message for its receiver. Only the node's event loop calls this. */
    void send(long group, Message message);

    /**
     * Queues {@linkplain HeartbeatNotes application data that accompanies a heartbeat}, to be sent to a peer with the
     * next {@link #flush}. Like any message, the data may be lost. A transport whose protocol cannot carry it drops it.
     * Only the node's event loop calls this.
     */
    default void sendNote(long group, long peer, byte[] note) {}

    /**
     * Cancels all outgoing snapshot transfers, and reports each as failed. The node's event loop calls this when the
     * node loses leadership, because the receivers would ignore its snapshots.
     */
    default void cancelSnapshots(long group) {}

    /**
     * Sends everything that was queued since the last flush, as one batch for each peer. Only the node's event loop
     * calls this.
     */
    void flush();

    /**
     * Tells whether all peers of this transport understand {@link dev.coracle.raft.ConfChangeV2}. If some may ignore
     * that format, as etcd's raftexample does, the node never proposes it, because the members' configurations would
     * diverge.
     */
    default boolean takesNewerChanges() {
        return true;
    }

    /** Sets a peer's address, replacing any earlier one. Any thread may call this. */
    void setPeer(long id, String address);

    /**
     * Forgets a peer that was removed from the cluster. If that peer connects again, it is told of its removal. Any
     * thread may call this.
     */
    void removePeer(long id);

    @Override
    void close();
}
