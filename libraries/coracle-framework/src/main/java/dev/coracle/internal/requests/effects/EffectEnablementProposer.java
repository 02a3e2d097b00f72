package dev.coracle.internal.requests.effects;

import dev.coracle.internal.foundation.base.GroupMemberIdentity;
import dev.coracle.internal.requests.retry.RetryAndDeadlineScheduler;
import dev.coracle.internal.state.effects.EffectLogEntry;
import dev.coracle.internal.state.effects.EffectState;
import dev.coracle.internal.state.effects.EventSourceIdentity;
import dev.coracle.node.Reply;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Proposes the log entries that enable a group's effects, and delays requests until those entries are applied. A group
 * that was restored from a backup may need such entries again. Thread-safe.
 */
final class EffectEnablementProposer {
    /** Checks that all members run a version that supports the log entry that enables effects. */
    interface VersionCheck {
        void pass(long deadlineNanos, Reply<?> reply, Runnable next);
    }

    private final EffectState state;
    private final EffectEntryProposer proposals;
    private final DeferredRequestQueue begun;
    private final VersionCheck versions;
    private final Supplier<EffectLogEntry.Begin> entries;
    private final String group;
    private final long clusterId;
    private final boolean active;

    /**
     * Creates the proposer of a group's {@code Begin} entry, which enables effects.
     *
     * @param active whether the group's commands can produce effects. If false, the entry only gives the group an ID,
     *     so that it can receive messages.
     */
    EffectEnablementProposer(
            EffectState state,
            EffectEntryProposer proposals,
            RetryAndDeadlineScheduler timer,
            VersionCheck versions,
            GroupMemberIdentity identity,
            String group,
            boolean active,
            BooleanSupplier isRehearsal) {
        this.state = state;
        this.proposals = proposals;
        begun = new DeferredRequestQueue(
                proposals, timer, "enabled the group's effects", this::isApplied, this::logNext);
        this.versions = versions;
        this.group = group;
        clusterId = identity.clusterId();
        this.active = active;
        // Derive the group's ID from both the cluster ID and the data directory's random ID (incarnation). The cluster
        // ID alone is not unique: a cluster that is wiped and started with the same settings may get it again.
        entries = () -> new EffectLogEntry.Begin(
                new SplittableRandom(identity.clusterId() ^ identity.incarnation()).nextLong() | 1,
                group,
                active,
                // In a rehearsal, name another cluster as the publisher, so that a new group is held like a restored
                // one.
                isRehearsal.getAsBoolean() ? ~clusterId : clusterId);
    }

    boolean isApplied() {
        EventSourceIdentity origin = state.origin();
        return origin.hasBegunAs(group) && (origin.active() || !active) && !inheritsClosure();
    }

    /** Returns whether the group was restored from a backup that was taken while the group was being deleted. */
    private boolean inheritsClosure() {
        long closed = state.closure().cluster();
        return closed != 0 && closed != clusterId;
    }

    /**
     * Runs {@code next} once the log entry that enables effects has been applied. If that entry fails or times out,
     * fails {@code reply} with an error saying that the request was not executed.
     */
    void await(long deadlineNanos, Reply<?> reply, Runnable next) {
        begun.await(deadlineNanos, reply, next);
    }

    private void logNext(long deadlineNanos, Reply<@Nullable Object> reply) {
        versions.pass(deadlineNanos, reply, () -> proposals.propose(nextEntry(), deadlineNanos, reply));
    }

    /**
     * Returns the next entry to propose. For a group that was restored under a new name, the entry that suspends its
     * effects comes before the entry that assigns its new ID. This order is required because the group can be
     * recognized as a restored copy only while it still has the old ID.
     */
    private EffectLogEntry nextEntry() {
        EventSourceIdentity origin = state.origin();
        if (!origin.isHeldCopy() && origin.isUnreleasedCopy(group, clusterId)) {
            return new EffectLogEntry.Release(EventSourceIdentity.HELD_COPY);
        }
        return inheritsClosure() ? EffectLogEntry.CloseGroup.OPEN : entries.get();
    }
}
