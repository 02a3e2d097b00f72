package dev.coracle.internal.effects.leader;

import dev.coracle.effects.EffectsStatus;
import dev.coracle.internal.base.Replies;
import dev.coracle.internal.effects.state.Address;
import dev.coracle.internal.effects.state.EffectEntry;
import dev.coracle.internal.effects.state.EffectState;
import dev.coracle.node.Reply;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Performs operators' requests on a leader that has caught up. Thread-safe. */
public record Control(EffectState state, EffectReport report, Proposals proposals, EffectLoop work, long clusterId) {
    void perform(ControlTask task, long deadlineNanos, Reply<EffectsStatus> reply) {
        // The clock may have been set forward.
        work.wake();
        if (task.action() == ControlTask.Action.ACCEPT_GAP && !report.hasGap(task.name())) {
            reply.failed(
                    Replies.refused(
                            "group: the leader has found no gap in its messages to that group; the status of the effects names those with a gap"));
            return;
        }
        EffectEntry entry = state.origin().hasBegun() ? entryFor(task) : null;
        if (entry == null) {
            reply.done(report.status());
        } else {
            proposals.propose(entry, deadlineNanos, Replies.onDone(reply, applied -> reply.done(report.status())));
        }
    }

    private @Nullable EffectEntry entryFor(ControlTask task) {
        return switch (task.action()) {
            case STATUS -> null;
            case RELEASE -> new EffectEntry.Release(clusterId);
            case DROP -> new EffectEntry.Acknowledge(0, Map.of(Address.ofTopic(task.name()), task.id()));
            case ACCEPT_GAP -> new EffectEntry.AcceptGap(task.name());
            case MARK -> new EffectEntry.Acknowledge(task.id().index(), Map.of());
        };
    }
}
