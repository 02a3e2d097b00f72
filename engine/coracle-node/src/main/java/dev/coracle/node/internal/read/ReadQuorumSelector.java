package dev.coracle.node.internal.read;

import dev.coracle.node.internal.base.NodeState;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.Message;

/**
 * Reduces the heartbeats that a busy leader sends to confirm reads. They go only to a minimal majority, consisting of
 * the voters that responded fastest to the last heartbeat broadcast. If one of those voters fails, the next periodic
 * heartbeat goes to all members, confirms the reads, and selects a new majority. Used only by the node's event loop.
 */
public final class ReadQuorumSelector {
    private final long id;
    private final NodeState nodeState;

    /**
     * The IDs of the voters that responded first to the last heartbeat broadcast. The array's length is the number of
     * other voters that this node needs for a majority. Only the first {@link #answered} elements are valid.
     */
    private long[] quickest = {};

    private int answered;
    private ConfState configuration = ConfState.EMPTY;
    private boolean onlyQuorum;

    public ReadQuorumSelector(long id, NodeState nodeState) {
        this.id = id;
        this.nodeState = nodeState;
    }

    /**
     * Sets whether the next heartbeats are sent only to a minimal majority of the voters. Pass true only for heartbeats
     * that confirm reads, because periodic heartbeats must reach every member.
     */
    public void askOnlyQuorum(boolean value) {
        onlyQuorum = value;
    }

    /**
     * Returns true if a message from the Raft core must be sent. Returns false only for a heartbeat that is not needed
     * to confirm reads with a majority.
     */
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
