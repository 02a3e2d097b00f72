package dev.coracle.node.internal.read;

import dev.coracle.node.internal.base.NodeState;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.Message;

/**
 * Lets a busy leader confirm reads with a bare majority: the voters that were the first to answer its last heartbeat to all. To the
 * core, the other heartbeats seem lost. If one of those voters fails, the next periodic heartbeat confirms the reads, and chooses
 * anew. Used only by the node's event loop.
 */
public final class ReadQuorum {
    private final long id;
    private final NodeState nodeState;

    /** Distinct voters of {@link #configuration}. The first {@link #answered} are valid; all form a majority with this node. */
    private long[] quickest = {};

    private int answered;
    private ConfState configuration = ConfState.EMPTY;
    private boolean onlyQuorum;

    public ReadQuorum(long id, NodeState nodeState) {
        this.id = id;
        this.nodeState = nodeState;
    }

    /** Says whether the next heartbeats may be left out. It must be false if they may be periodic ones. */
    public void askOnlyQuorum(boolean value) {
        onlyQuorum = value;
    }

    /** Tells whether one of the core's messages is to be sent. */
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
