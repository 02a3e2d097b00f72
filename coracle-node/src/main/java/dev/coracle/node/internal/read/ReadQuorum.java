package dev.coracle.node.internal.read;

import dev.coracle.node.internal.base.NodeState;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.Message;

/**
 * Lets a busy leader confirm reads with heartbeats to only a minimal majority: the voters that responded first to its
 * last broadcast heartbeat. To the Raft core, the omitted heartbeats look lost. If one of those voters fails, the next
 * periodic heartbeat confirms the reads and selects a new majority. Used only by the node's event loop.
 */
public final class ReadQuorum {
    private final long id;
    private final NodeState nodeState;

    /**
     * The voters of {@link #configuration} that responded first. Only the first {@link #answered} elements are valid.
     * The full array forms a majority together with this node.
     */
    private long[] quickest = {};

    private int answered;
    private ConfState configuration = ConfState.EMPTY;
    private boolean onlyQuorum;

    public ReadQuorum(long id, NodeState nodeState) {
        this.id = id;
        this.nodeState = nodeState;
    }

    /**
     * Sets whether the next heartbeats go only to a minimal majority. The value must be false if they may be periodic
     * heartbeats.
     */
    public void askOnlyQuorum(boolean value) {
        onlyQuorum = value;
    }

    /** Checks whether a message from the Raft core should be sent, or is a heartbeat that can be omitted. */
    public boolean maybeSend(Message message) {
        if (!(message instanceof Message.Heartbeat)) {
            return true;
        }
        if (!configuration.equals(nodeState.configuration())) {
            configuration = nodeState.configuration();
            boolean simple = !configuration.isJoint() && configuration.voters().contains(id);
            quickest = new long[simple ? configuration.voters().size() / 2 : 0];
            answered = 0;
        }
        if (!onlyQuorum) {
            answered = 0;
        }
        return answered == 0 || answered < quickest.length || hasAnswered(message.to());
    }

    public void received(Message message) {
        if (message instanceof Message.HeartbeatReply
                && answered < quickest.length
                && !hasAnswered(message.from())
                && configuration.voters().contains(message.from())) {
            quickest[answered++] = message.from();
        }
    }

    private boolean hasAnswered(long peer) {
        for (int i = 0; i < answered; i++) {
            if (quickest[i] == peer) {
                return true;
            }
        }
        return false;
    }
}
