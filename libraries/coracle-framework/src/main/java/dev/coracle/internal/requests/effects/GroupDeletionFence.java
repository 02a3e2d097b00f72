package dev.coracle.internal.requests.effects;

import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.requests.retry.RetryAndDeadlineScheduler;
import dev.coracle.internal.state.effects.EffectLogEntry;
import dev.coracle.internal.state.effects.EffectState;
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
 *
 * <p>The deletion may still take effect after the fence has expired, and would return the messages that were applied
 * meanwhile. From level 11 on, the group therefore cancels the deletion before it accepts messages again.
 */
public final class GroupDeletionFence {
    static final Failure REFUSAL = ReplyCallbackFactory.refused(EffectState.CLOSED);

    private record Local(boolean isComplete, long untilNanos) {}

    private final EffectState state;
    private final EffectEntryProposer proposals;
    private final MessageRecipientLookup hosts;
    private final long clusterId;
    private final DeferredRequestQueue reopened;
    private volatile @Nullable Local local;

    public GroupDeletionFence(
            EffectState state,
            EffectEntryProposer proposals,
            MessageRecipientLookup hosts,
            RetryAndDeadlineScheduler timer,
            long clusterId) {
        this.state = state;
        this.proposals = proposals;
        this.hosts = hosts;
        this.clusterId = clusterId;
        reopened = new DeferredRequestQueue(
                proposals, timer, "cancelled the group's deletion", () -> !mayBeDeleted() || isLogged(), this::reopen);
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

    /** Returns whether a deletion may rely on the group's logged closure, even if that has expired. */
    boolean mayBeDeleted() {
        return state.closure().cluster() == clusterId && proposals.isAtLevel11();
    }

    /** Runs {@code next} once the group has no expired closure. Removing one needs a majority of the hosts. */
    void beforeMessages(long deadlineNanos, Reply<?> reply, Runnable next) {
        reopened.await(deadlineNanos, reply, next);
    }

    private void reopen(long deadlineNanos, Reply<@Nullable Object> reply) {
        // Read the closure first, because the cancellation does not cover a later one.
        EffectLogEntry entry = new EffectLogEntry.ReopenGroup(state.closure().untilMillis());
        hosts.cancelDeletes(
                deadlineNanos,
                ReplyCallbackFactory.of(
                        catalogue -> {
                            if (MessageRecipientIdRecorder.isCurrent(
                                    state.origin().group(), clusterId, catalogue)) {
                                proposals.propose(entry, deadlineNanos, reply);
                            } else {
                                reply.failed(REFUSAL);
                            }
                        },
                        failure -> reply.failed(ReplyCallbackFactory.refused(
                                "the recipient cannot cancel its unfinished deletion: " + failure.text()))));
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
        // At level 11, each request needs its own closure, because an earlier one may be about to be removed.
        if (completely && state.isRecording() && (proposals.isAtLevel11() || !state.isClosed(nowMillis + millis / 2))) {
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
        if (proposals.isAtLevel11()) {
            // Only let the closure expire, because another deletion may rely on it.
            return new EffectLogEntry.CloseGroup(proposals.nowMillis(), clusterId);
        }
        return state.isRecording() ? EffectLogEntry.CloseGroup.OPEN : null;
    }
}
