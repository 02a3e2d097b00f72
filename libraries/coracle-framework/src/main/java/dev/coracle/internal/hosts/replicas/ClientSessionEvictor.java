package dev.coracle.internal.hosts.replicas;

import dev.coracle.SessionId;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.settings.MemberTiming;
import dev.coracle.internal.requests.local.DeferredRaftNodeReference;
import dev.coracle.internal.state.machine.ClientSessionTable;
import dev.coracle.internal.state.machine.EntryEnvelope;
import dev.coracle.node.RaftNode;
import dev.coracle.node.transport.ByteBudget;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Limits the memory of a group's client sessions to the group's share of the host's heap. Sessions are replicated
 * state, so a replica cannot drop a session on its own. Instead, the leader proposes to close the least recently used
 * sessions.
 */
final class ClientSessionEvictor {
    /**
     * The number of heap bytes that a group's client sessions may always use, however much other groups use. It is
     * enough for a few hundred sessions, or for one cached result of the maximum size.
     */
    private static final long GUARANTEED_BYTES = 2L * ClientSessionTable.MAX_RESULT_BYTES;

    private final DeferredRaftNodeReference node;
    private final ByteBudget.Share share;
    private final MemberTiming timing;

    /** The sessions that the leader has proposed to close, while those proposals are pending. */
    private final Set<SessionId> closing = ConcurrentHashMap.newKeySet();

    /**
     * The number of bytes that this group's sessions currently take from the host's memory budget. Used only on the
     * state machine's thread.
     */
    private long heldBytes;

    ClientSessionEvictor(DeferredRaftNodeReference node, ByteBudget.Share share, MemberTiming timing) {
        this.node = node;
        this.share = share;
        this.timing = timing;
    }

    /**
     * Charges the current size of the group's sessions to the host's memory budget. If the sessions exceed the group's
     * share of that budget, the leader proposes to close some of them. A failed proposal is retried at the next call.
     * Called on the state machine's thread whenever the sessions have changed.
     */
    void onChange(ClientSessionTable sessions) {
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
                        new EntryEnvelope.CloseSession(id).encode(),
                        timing.requestDeadlineNanos(),
                        ReplyCallbackFactory.of(closed -> closing.remove(id), failure -> closing.remove(id)));
            }
        }
    }
}
