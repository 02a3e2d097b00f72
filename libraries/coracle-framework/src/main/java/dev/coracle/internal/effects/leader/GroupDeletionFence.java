package dev.coracle.internal.effects.leader;

import dev.coracle.internal.base.ReplyCallbackFactory;
import dev.coracle.internal.effects.state.EffectLogEntry;
import dev.coracle.internal.effects.state.EffectState;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Makes a group refuse new work before its deletion, so that its pending events and messages can be delivered.
 * Thread-safe.
 *
 * <p>The fence has two stages. In the first stage, the group refuses commands. In the second stage, it also stops
 * firing timers and refuses incoming messages. The fence expires automatically, in case the host that is deleting the
 * group fails. From level 8 on, the second stage is recorded in the log, so that it survives a change of leader.
 */
public final class GroupDeletionFence {
    static final Failure REFUSAL = ReplyCallbackFactory.refused(EffectState.CLOSED);

    private record Local(boolean isComplete, long untilNanos) {}

    private final EffectState state;
    private final EffectEntryProposer proposals;
    private final long clusterId;
    private volatile @Nullable Local local;

    public GroupDeletionFence(EffectState state, EffectEntryProposer proposals, long clusterId) {
        this.state = state;
        this.proposals = proposals;
        this.clusterId = clusterId;
    }

    boolean refusesCommands() {
        return current() != null || isLogged();
    }

    /**
     * Returns whether the group, which is about to be deleted, blocks its timers and incoming messages in addition to
     * new commands.
     */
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
     * Makes the group refuse new commands for {@code millis} milliseconds. If {@code completely} is true, also blocks
     * timers and incoming messages. Runs {@code next} once all previously accepted requests have been applied.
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
                    ReplyCallbackFactory.onDone(reply, applied -> next.run()));
        } else if (isKnown && state.isRecording()) {
            next.run();
        } else {
            proposals.barrier(ReplyCallbackFactory.onDone(reply, index -> next.run()));
        }
    }

    /**
     * Lets the group accept new work again. Returns the log entry that the caller must propose to record this change,
     * or null if no entry is needed.
     */
    @Nullable
    EffectLogEntry open() {
        local = null;
        return state.isRecording() ? EffectLogEntry.CloseGroup.OPEN : null;
    }
}
