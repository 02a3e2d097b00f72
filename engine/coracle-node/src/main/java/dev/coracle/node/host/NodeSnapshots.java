package dev.coracle.node.host;

import dev.coracle.node.RaftNode;
import dev.coracle.node.internal.message.IncomingMessageQueue;
import dev.coracle.raft.Message;

/** Disposes of the snapshots that a node has received. Thread-safe. */
public final class NodeSnapshots {
    private NodeSnapshots() {}

    /** Makes a node delete a snapshot that the transport has stored, instead of installing it. */
    public static void discard(RaftNode node, Message.InstallSnapshot message) {
        ((IncomingMessageQueue) node.inbound()).discard(message);
    }
}
