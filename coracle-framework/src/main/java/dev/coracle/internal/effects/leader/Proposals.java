package dev.coracle.internal.effects.leader;

import dev.coracle.internal.effects.state.EffectEntry;
import dev.coracle.internal.local.NodeSlot;
import dev.coracle.internal.settings.Timing;
import dev.coracle.internal.settings.Version;
import dev.coracle.internal.state.Envelope;
import dev.coracle.internal.state.NativeFormat;
import dev.coracle.node.RaftNode;
import dev.coracle.node.Reply;
import org.jspecify.annotations.Nullable;

/**
 * Proposes effect entries and barriers to a group's Raft node. Proposals fail unless this member is the leader.
 * Thread-safe.
 */
public record Proposals(NodeSlot node, Timing timing, EntryClock clock) {
    long nowMillis() {
        return clock.nowMillis();
    }

    void propose(EffectEntry entry, Reply<@Nullable Object> reply) {
        propose(entry, timing.requestDeadlineNanos(), reply);
    }

    void propose(EffectEntry entry, long deadlineNanos, Reply<@Nullable Object> reply) {
        propose(entry.encode(), deadlineNanos, reply);
    }

    void propose(byte[] data, long deadlineNanos, Reply<@Nullable Object> reply) {
        RaftNode running = node.get();
        if (running == null) {
            reply.failed(node.notRunning());
        } else {
            clock.stamp(
                    deadlineNanos,
                    reply,
                    timeMillis -> running.propose(
                            data, NativeFormat.INSTANCE.commandContext(timeMillis), deadlineNanos, reply));
        }
    }

    void require(Version version, long deadlineNanos, Reply<@Nullable Object> reply) {
        RaftNode running = node.get();
        if (running == null) {
            reply.failed(node.notRunning());
        } else {
            running.propose(new Envelope.RequireVersion(version).encode(), deadlineNanos, reply);
        }
    }

    /** Logs an empty entry, and succeeds when this member has applied it. */
    void barrier(Reply<Long> reply) {
        RaftNode running = node.get();
        if (running == null) {
            reply.failed(node.notRunning());
        } else {
            running.barrier(timing.requestDeadlineNanos(), reply);
        }
    }

    /** Succeeds when this member has applied all entries that were committed before the call. */
    void catchUp(long deadlineNanos, Reply<Long> reply) {
        RaftNode running = node.get();
        if (running == null) {
            reply.failed(node.notRunning());
        } else {
            running.read(deadlineNanos, reply);
        }
    }
}
