package dev.coracle.node.host;

import dev.coracle.node.RaftNode;
import dev.coracle.node.internal.loop.RaftEventLoop;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Connects a node's choice of a leader to the probes that members send each other. Thread-safe. */
public final class NodeLeadership {
    private NodeLeadership() {}

    /**
     * Sets the function with which a leader finds a successor. It receives the IDs of voters, and returns a future of
     * one that is healthy, running and caught up, or of 0. It is called on the event loop and must not block. Without
     * it, a leader hands over only after a fault. Call this before the node's workers run.
     */
    public static void setSuccessorProbe(RaftNode node, Function<List<Long>, CompletableFuture<Long>> probe) {
        loopOf(node).setSuccessorProbe(probe);
    }

    /** Returns whether the node's disk and state machine allow it to lead. */
    public static boolean isHealthy(RaftNode node) {
        return !loopOf(node).declinesLeadership();
    }

    /** Notes that the current leader is stopping. A transfer from it counts as an election, not as a choice. */
    public static void onLeaderStopping(RaftNode node) {
        loopOf(node).onLeaderStopping();
    }

    static RaftEventLoop loopOf(RaftNode node) {
        return (RaftEventLoop) node.agents().stream()
                .filter(RaftEventLoop.class::isInstance)
                .findFirst()
                .orElseThrow();
    }
}
