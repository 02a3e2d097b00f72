package dev.coracle.internal.requests.effects;

import dev.coracle.internal.foundation.settings.CompatibilityVersion;
import dev.coracle.internal.foundation.settings.MemberTiming;
import dev.coracle.internal.requests.local.DeferredRaftNodeReference;
import dev.coracle.internal.requests.retry.OutcomeRecorder;
import dev.coracle.internal.state.effects.EffectLogEntry;
import dev.coracle.internal.state.machine.EntryEnvelope;
import dev.coracle.node.RaftNode;
import dev.coracle.node.Reply;
import dev.coracle.raft.Check;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Proposes the framework's own entries about effects, as well as empty barrier entries, to a group's Raft node.
 * Proposals fail unless this member is the leader. Thread-safe.
 *
 * @param logged supplies the minimum version that the group's log requires, as of the last applied entry
 */
public record EffectEntryProposer(
        DeferredRaftNodeReference node,
        MemberTiming timing,
        EntryTimestampClock clock,
        OutcomeRecorder recorder,
        Supplier<CompatibilityVersion> logged) {
    /**
     * Returns whether this member has applied the group's switch to level 11. If so, every entry that it proposes from
     * now on is applied under that level.
     */
    public boolean isAtLevel11() {
        return logged.get().covers(CompatibilityVersion.LEVEL_11);
    }

    long nowMillis() {
        return clock.nowMillis();
    }

    void propose(EffectLogEntry entry, Reply<@Nullable Object> reply) {
        propose(entry, timing.requestDeadlineNanos(), reply);
    }

    void propose(EffectLogEntry entry, long deadlineNanos, Reply<@Nullable Object> reply) {
        byte[] data = entry.encode();
        Check.that(
                isAtLevel11() || !EntryEnvelope.RequireVersion.in(data).covers(CompatibilityVersion.LEVEL_11),
                "an entry of level 11 is proposed before the group has switched to that level");
        // Members must learn of a different outcome before they see the different effects that it causes.
        propose(data, entry instanceof EffectLogEntry.Digest, deadlineNanos, reply);
    }

    void propose(byte[] data, long deadlineNanos, Reply<@Nullable Object> reply) {
        propose(data, false, deadlineNanos, reply);
    }

    private void propose(byte[] data, boolean mustRecord, long deadlineNanos, Reply<@Nullable Object> reply) {
        if (node.get() == null) {
            reply.failed(node.notRunning());
        } else {
            clock.stamp(
                    deadlineNanos,
                    reply,
                    timeMillis -> recorder.propose(data, timeMillis, mustRecord, deadlineNanos, reply));
        }
    }

    void require(CompatibilityVersion version, long deadlineNanos, Reply<@Nullable Object> reply) {
        RaftNode running = node.get();
        if (running == null) {
            reply.failed(node.notRunning());
        } else {
            running.propose(new EntryEnvelope.RequireVersion(version).encode(), deadlineNanos, reply);
        }
    }

    /** Proposes an empty log entry, and completes {@code reply} once this member has applied that entry. */
    void barrier(Reply<Long> reply) {
        RaftNode running = node.get();
        if (running == null) {
            reply.failed(node.notRunning());
        } else {
            running.barrier(timing.requestDeadlineNanos(), reply);
        }
    }

    /** Completes {@code reply} once this member has applied all entries that were committed before this call. */
    void catchUp(long deadlineNanos, Reply<Long> reply) {
        RaftNode running = node.get();
        if (running == null) {
            reply.failed(node.notRunning());
        } else {
            running.read(deadlineNanos, reply);
        }
    }
}
