package dev.coracle.node.host;

import dev.coracle.node.RaftNode;

/** Tells how well a node follows its leader, without waiting for the node's event loop. Thread-safe. */
public final class NodeProgress {
    private NodeProgress() {}

    /** Returns whether the node has a responsive leader, and applies its commits promptly. */
    public static boolean keepsUp(RaftNode node) {
        return NodeLeadership.loopOf(node).readiness().keepsUp();
    }

    /** Returns whether the node has kept up with a leader at any time since its start. */
    public static boolean hasKeptUp(RaftNode node) {
        return NodeLeadership.loopOf(node).readiness().hasKeptUp();
    }
}
