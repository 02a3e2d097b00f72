package dev.coracle.internal.requests.effects;

import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.settings.CommandAppendPreconditions;
import dev.coracle.internal.foundation.settings.MemberConfiguration;
import dev.coracle.internal.requests.retry.CommandAdmissionGate;
import dev.coracle.internal.state.effects.EffectLogEntry;
import dev.coracle.internal.state.effects.EffectState;
import dev.coracle.internal.state.machine.CoracleLogFormat;
import dev.coracle.internal.state.machine.EntryEnvelope;
import dev.coracle.internal.state.machine.LogFormat;
import dev.coracle.node.Clock;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a command may be logged in a group with effects. It delays commands until effects are enabled, and
 * refuses them while the pending effects exceed a memory limit.
 */
public final class OutboxBackpressureGate implements CommandAdmissionGate {
    private final EffectState state;
    private final EffectEnablementPolicy beginPolicy;
    private final GroupDeletionFence deletionFence;
    private final EffectMemoryLimits limits;
    private final KeyRetentionPolicy keyRetention;
    private final ProposalThrottle throttle;
    private final EffectStatusReporter report;
    private final Clock wallClock;
    private final EntryTimestampClock clock;
    private final boolean isNative;
    private final boolean leaderDecides;

    /**
     * The maximum size of a command's log entry. On a host, this is lower than the Raft node's own limit, which leaves
     * room for the extra bytes of a message between groups.
     */
    private final int maxProposalBytes;

    public OutboxBackpressureGate(
            EffectState state,
            EffectEnablementPolicy beginPolicy,
            GroupDeletionFence deletionFence,
            EffectMemoryLimits limits,
            KeyRetentionPolicy keyRetention,
            ProposalThrottle throttle,
            EffectStatusReporter report,
            MemberConfiguration<?, ?, ?> settings,
            LogFormat format,
            EffectEntryProposer proposals) {
        this.state = state;
        this.beginPolicy = beginPolicy;
        this.deletionFence = deletionFence;
        this.limits = limits;
        this.keyRetention = keyRetention;
        this.throttle = throttle;
        this.report = report;
        wallClock = proposals.timing().clock();
        clock = proposals.clock();
        isNative = format instanceof CoracleLogFormat;
        leaderDecides = settings.deciding() != null;
        maxProposalBytes =
                settings.group.isEmpty() ? Integer.MAX_VALUE : settings.maxCommandBytes() + format.overheadBytes();
    }

    @Override
    public void pass(
            byte[] data,
            CommandAppendPreconditions needed,
            long deadlineNanos,
            Reply<@Nullable Object> reply,
            Proposer propose) {
        int bytes = data.length + Long.BYTES;
        if (leaderDecides) {
            reply.failed(ReplyCallbackFactory.refused(
                    "only the leader of this group proposes commands; use the client of its library"));
        } else if (bytes > maxProposalBytes) {
            reply.failed(ReplyCallbackFactory.failure(
                    Failure.Kind.TOO_LARGE,
                    "data: " + bytes + " bytes, must not exceed maxProposalBytes " + maxProposalBytes));
        } else if (!beginPolicy.isRelevant() && !throttle.isUsed() && !hasKey(data)) {
            beginPolicy.beforePlainCommand(
                    needed.version(), deadlineNanos, reply, () -> propose.propose(data, wallClock.timeMillis(), reply));
        } else if (hasRoom(data, needed, reply)) {
            beginPolicy.beforeCommand(
                    needed.version(),
                    deadlineNanos,
                    reply,
                    () -> throttle.submit(deadlineNanos, reply, turn -> {
                        if (hasRoom(data, needed, turn)) {
                            stamp(data, deadlineNanos, turn, propose);
                        }
                    }));
        }
    }

    /**
     * Returns whether the group can accept a command. If the group has reached a memory limit or is being deleted,
     * fails {@code reply} and returns false.
     */
    private boolean hasRoom(byte[] data, CommandAppendPreconditions needed, Reply<?> reply) {
        if (deletionFence.refusesCommands()) {
            reply.failed(GroupDeletionFence.REFUSAL);
            return false;
        }
        EffectMemoryLimits.Part full = fullFor(data, needed);
        if (full != null) {
            reply.failed(report.overloaded(full));
        }
        return full == null;
    }

    /**
     * Returns the memory limit that prevents a command from being accepted, or null if there is none. A retry with a
     * known idempotency key is always accepted, because it uses no more memory and its caller must get the result. If
     * the limit on idempotency keys is reached, a new key is accepted only if an old or expired key can make room for it.
     */
    private EffectMemoryLimits.@Nullable Part fullFor(byte[] data, CommandAppendPreconditions needed) {
        EffectMemoryLimits.Part full = limits.full(needed.room());
        if (!hasKey(data) || (full == null && !limits.keys.isFull())) {
            return full;
        }
        long nowMillis = clock.estimateMillis();
        if (state.hasKey(EffectLogEntry.Keyed.nameIn(data), nowMillis)) {
            return null;
        }
        limits.ageKeys();
        return full != null || !limits.keys.isFull() || state.counts().firstExpiryMillis() <= nowMillis
                ? full
                : limits.keys;
    }

    private void stamp(byte[] data, long deadlineNanos, Reply<@Nullable Object> reply, Proposer propose) {
        if (clock.isUsed() || hasKey(data)) {
            clock.stamp(
                    deadlineNanos, reply, timeMillis -> propose.propose(entryOf(data, timeMillis), timeMillis, reply));
        } else {
            // Events, messages and timers are not enabled yet, so the other members may run a version that cannot
            // report its time. Use the local clock without comparing it to theirs.
            propose.propose(data, wallClock.timeMillis(), reply);
        }
    }

    @Override
    public boolean hasWrongClock() {
        return clock.isOutvoted();
    }

    private byte[] entryOf(byte[] data, long nowMillis) {
        return hasKey(data) ? keyRetention.entryOf(data, nowMillis) : data;
    }

    /**
     * Returns whether a client's proposed entry has an idempotency key. Checking for the entry kind {@code EFFECTS} is
     * enough, because clients use that kind only for commands with such a key.
     */
    private boolean hasKey(byte[] data) {
        return isNative && data[0] == EntryEnvelope.EFFECTS;
    }
}
