package dev.coracle.internal.effects.leader;

import dev.coracle.internal.base.Replies;
import dev.coracle.internal.effects.state.EffectEntry;
import dev.coracle.internal.effects.state.EffectState;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Closes a group before its deletion, so that its effects can leave: first to commands, and then to timers and messages too. The closure ends
 * by itself, in case the deleting host fails. From level 8 on the log has the second step, which then also binds the next leader. Thread-safe.
 */
public final class Closure {
    static final Failure REFUSAL = Replies.refused(EffectState.CLOSED);

    private record Local(boolean isComplete, long untilNanos) {}

    private final EffectState state;
    private final Proposals proposals;
    private final long clusterId;
    private volatile @Nullable Local local;

    public Closure(EffectState state, Proposals proposals, long clusterId) {
        this.state = state;
        this.proposals = proposals;
        this.clusterId = clusterId;
    }

    boolean refusesCommands() {
        return current() != null || isLogged();
    }

    /** Whether timers and messages must wait too. */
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

    /** Closes the group for a time, and runs {@code next} when all that it has admitted is applied. */
    void close(boolean completely, long millis, long deadlineNanos, Reply<?> reply, Runnable next) {
        boolean wasComplete = isComplete();
        boolean isKnown = completely ? wasComplete : refusesCommands();
        local = new Local(
                completely || wasComplete, proposals.timing().nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis));
        long nowMillis = proposals.nowMillis();
        if (completely && state.isRecording() && !state.isClosed(nowMillis + millis / 2)) {
            proposals.propose(
                    new EffectEntry.CloseGroup(nowMillis + millis, clusterId),
                    deadlineNanos,
                    Replies.onDone(reply, applied -> next.run()));
        } else if (isKnown && state.isRecording()) {
            next.run();
        } else {
            proposals.barrier(Replies.onDone(reply, index -> next.run()));
        }
    }

    /** Ends the closure, and returns the entry that the log needs for that, if any. */
    @Nullable
    EffectEntry open() {
        local = null;
        return state.isRecording() ? EffectEntry.CloseGroup.OPEN : null;
    }
}
