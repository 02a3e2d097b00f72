package dev.coracle.internal.effects.leader;

import dev.coracle.internal.base.GroupIdentity;
import dev.coracle.internal.effects.state.EffectEntry;
import dev.coracle.internal.effects.state.EffectState;
import dev.coracle.internal.effects.state.Origin;
import dev.coracle.internal.request.RequestTimer;
import dev.coracle.node.Reply;
import java.util.SplittableRandom;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Logs the entries with which a group's effects begin, also after a restore, and holds requests back until they are applied. Thread-safe. */
final class BeginProposer {
    /** Makes sure that all members can apply the entry. */
    interface VersionCheck {
        void pass(long deadlineNanos, Reply<?> reply, Runnable next);
    }

    private final EffectState state;
    private final Proposals proposals;
    private final Prerequisite begun;
    private final VersionCheck versions;
    private final Supplier<EffectEntry.Begin> entries;
    private final String group;
    private final long clusterId;
    private final boolean active;

    /** @param active whether the commands are to have effects, or the group only needs an identity */
    BeginProposer(
            EffectState state,
            Proposals proposals,
            RequestTimer timer,
            VersionCheck versions,
            GroupIdentity identity,
            String group,
            boolean active) {
        this.state = state;
        this.proposals = proposals;
        begun = new Prerequisite(proposals, timer, "begun the group's effects", this::isApplied, this::logNext);
        this.versions = versions;
        this.group = group;
        clusterId = identity.clusterId();
        this.active = active;
        // A cluster's id may follow from its settings, and be the same again after it was wiped. An incarnation is
        // random.
        entries = () -> new EffectEntry.Begin(
                new SplittableRandom(identity.clusterId() ^ identity.incarnation()).nextLong() | 1,
                group,
                active,
                identity.clusterId());
    }

    boolean isApplied() {
        Origin origin = state.origin();
        return origin.hasBegunAs(group) && (origin.active() || !active) && !inheritsClosure();
    }

    /** Whether the group was restored from a moment at which it was being deleted. */
    private boolean inheritsClosure() {
        long closed = state.closure().cluster();
        return closed != 0 && closed != clusterId;
    }

    /** Runs {@code next} once the entry is applied, or fails {@code reply} with a certain outcome. */
    void await(long deadlineNanos, Reply<?> reply, Runnable next) {
        begun.await(deadlineNanos, reply, next);
    }

    private void logNext(long deadlineNanos, Reply<@Nullable Object> reply) {
        versions.pass(deadlineNanos, reply, () -> proposals.propose(nextEntry(), deadlineNanos, reply));
    }

    /** A copy is held before it gets its identity, after which nothing else tells it from any other restored group. */
    private EffectEntry nextEntry() {
        Origin origin = state.origin();
        if (!origin.isHeldCopy() && origin.isUnreleasedCopy(group, clusterId)) {
            return new EffectEntry.Release(Origin.HELD_COPY);
        }
        return inheritsClosure() ? EffectEntry.CloseGroup.OPEN : entries.get();
    }
}
