package dev.coracle.internal.requests.effects;

import dev.coracle.effects.EffectsStatus;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.state.effects.EffectLogEntry;
import dev.coracle.internal.state.effects.EffectState;
import dev.coracle.internal.state.effects.OutboxQueueId;
import dev.coracle.node.Reply;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Performs operators' requests about a group's effects, on a leader that has applied its log. Thread-safe. */
public record OutboxAdminRequestHandler(
        EffectState state,
        EffectStatusReporter report,
        EffectEnablementPolicy beginPolicy,
        MessageGapTracker gaps,
        GroupDeletionFence deletionFence,
        EffectEntryProposer proposals,
        Runnable wakeLeader,
        long clusterId) {
    private static final long MAX_CLOSURE_MILLIS = TimeUnit.MINUTES.toMillis(2);

    void perform(OutboxAdminTask task, long deadlineNanos, Reply<EffectsStatus> reply) {
        // Let the leader check its timers, because some may have become due if the clock was set forward.
        wakeLeader.run();
        // Only a group with an identity can log its closure. Without that, a new leader could accept a first message.
        boolean logsClosure = task.action() == OutboxAdminTask.Action.CLOSE && proposals.isAtLevel11();
        if (logsClosure
                || (task.action() != OutboxAdminTask.Action.STATUS
                        && state.origin().hasBegun())) {
            beginPolicy.beforeOperator(deadlineNanos, reply, () -> act(task, deadlineNanos, reply));
        } else {
            act(task, deadlineNanos, reply);
        }
    }

    private void act(OutboxAdminTask task, long deadlineNanos, Reply<EffectsStatus> reply) {
        Runnable answer = () -> reply.done(report.status());
        Reply<@Nullable Object> applied = ReplyCallbackFactory.onDone(reply, result -> answer.run());
        switch (task.action()) {
            case STATUS -> answer.run();
            case RELEASE -> log(new EffectLogEntry.Release(clusterId), deadlineNanos, applied);
            case DROP ->
                log(
                        new EffectLogEntry.Acknowledge(0, Map.of(OutboxQueueId.ofTopic(task.name()), task.id())),
                        deadlineNanos,
                        applied);
            case MARK -> log(new EffectLogEntry.Acknowledge(task.id().index(), Map.of()), deadlineNanos, applied);
            case COMPARE -> gaps.compare(task.name(), deadlineNanos, reply, answer);
            case ACCEPT_GAP -> gaps.accept(task.name(), deadlineNanos, applied);
            case REFUSE_COMMANDS, CLOSE ->
                deletionFence.close(
                        task.action() == OutboxAdminTask.Action.CLOSE,
                        Math.min(task.id().index(), MAX_CLOSURE_MILLIS),
                        deadlineNanos,
                        reply,
                        answer);
            case OPEN -> log(deletionFence.open(), deadlineNanos, applied);
        }
    }

    private void log(@Nullable EffectLogEntry entry, long deadlineNanos, Reply<@Nullable Object> reply) {
        if (entry != null && state.origin().hasBegun()) {
            proposals.propose(entry, deadlineNanos, reply);
        } else {
            reply.done(VoidResult.DONE);
        }
    }
}
