package dev.coracle.internal.hosts.replicas;

import dev.coracle.SessionId;
import dev.coracle.internal.base.Replies;
import dev.coracle.internal.local.NodeSlot;
import dev.coracle.internal.settings.Timing;
import dev.coracle.internal.state.Envelope;
import dev.coracle.internal.state.Sessions;
import dev.coracle.node.RaftNode;
import dev.coracle.node.transport.ByteBudget;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Keeps a group's client sessions within its share of the host's heap. They are replicated state, so no replica may drop one by
 * itself: the leader proposes to close those that were unused for longest.
 */
final class SessionTrimmer {
    /** What a group may always keep: a few hundred sessions, or the largest result. */
    private static final long GUARANTEED_BYTES = 2L * Sessions.MAX_RESULT_BYTES;

    private final NodeSlot node;
    private final ByteBudget.Share share;
    private final Timing timing;

    /** The sessions for which a proposal is under way. */
    private final Set<SessionId> closing = ConcurrentHashMap.newKeySet();

    /** What the share holds. Applier thread only. */
    private long heldBytes;

    SessionTrimmer(NodeSlot node, ByteBudget.Share share, Timing timing) {
        this.node = node;
        this.share = share;
        this.timing = timing;
    }

    /** Called on the applier thread. A proposal that has failed is repeated at the next change. */
    void onChange(Sessions sessions) {
        long bytes = sessions.heapBytes();
        share.take(Math.max(0, bytes - heldBytes));
        share.release(Math.max(0, heldBytes - bytes));
        heldBytes = bytes;
        RaftNode running = node.get();
        if (bytes <= GUARANTEED_BYTES || running == null || node.leader() != node.id()) {
            return;
        }
        for (SessionId id : sessions.oldest(bytes - Math.max(GUARANTEED_BYTES, share.limit()))) {
            if (closing.add(id)) {
                running.propose(
                        new Envelope.CloseSession(id).encode(),
                        timing.requestDeadlineNanos(),
                        Replies.of(closed -> closing.remove(id), failure -> closing.remove(id)));
            }
        }
    }
}
