package dev.coracle.internal.effects.leader;

import dev.coracle.internal.base.ReplyCallbacks;
import dev.coracle.internal.effects.state.EffectLogEntry;
import dev.coracle.internal.effects.state.EffectState;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Makes a group refuse new work before its deletion, so that its pending events and messages can be delivered. In the
 * first step the group refuses commands, and in the second step also timers and incoming messages. The fence expires
 * automatically, in case the deleting host fails. From format level 8 on, the second step is written to the log, so
 * that it also binds the next leader. Thread-safe.
 */
public final class GroupDeletionFence {
    static final Failure REFUSAL = ReplyCallbacks.refused(EffectState.CLOSED);

    private record Local(boolean isComplete, long untilNanos) {}

    private final EffectState state;
    private final EffectProposer proposals;
    private final long clusterId;
    private volatile @Nullable Local local;

    public GroupDeletionFence(EffectState state, EffectProposer proposals, long clusterId) {
        this.state = state;
        this.proposals = proposals;
        this.clusterId = clusterId;
    }

    boolean refusesCommands() {
        return current() != null || isLogged();
    }

    /** Returns whether timers and messages are blocked as well as commands. */
    boolean isComplete() {
        Local now = current();
        return (now != null && now.isComplete) || isLogged();
    }

    private @Nullable Local current() {
        Local known = local;
        return known != null && known.untilNanos - proposals.timing().nanoTime() > 0 ? known : null;
    }

    private boolean isLogged() {
        return state.closure().cluster() == clusterId && state.isClosed(proposals.nowMillis());
    }

    /**
     * Fences the group for the given time, and runs {@code next} once all requests that were already admitted are
     * applied.
     */
    void close(boolean completely, long millis, long deadlineNanos, Reply<?> reply, Runnable next) {
        boolean wasComplete = isComplete();
        boolean isKnown = completely ? wasComplete : refusesCommands();
        local = new Local(
                completely || wasComplete, proposals.timing().nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis));
        long nowMillis = proposals.nowMillis();
        if (completely && state.isRecording() && !state.isClosed(nowMillis + millis / 2)) {
            proposals.propose(
                    new EffectLogEntry.CloseGroup(nowMillis + millis, clusterId),
                    deadlineNanos,
                    ReplyCallbacks.onDone(reply, applied -> next.run()));
        } else if (isKnown && state.isRecording()) {
            next.run();
        } else {
            proposals.barrier(ReplyCallbacks.onDone(reply, index -> next.run()));
        }
    }

    /** Removes the fence, and returns the entry that must be logged for that, or null if none is needed. */
    @Nullable
    EffectLogEntry open() {
        local = null;
        return state.isRecording() ? EffectLogEntry.CloseGroup.OPEN : null;
    }
}
