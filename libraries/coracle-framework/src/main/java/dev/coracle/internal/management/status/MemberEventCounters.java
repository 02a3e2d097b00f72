package dev.coracle.internal.management.status;

import dev.coracle.MemberActivity;
import dev.coracle.RaftException;
import dev.coracle.node.NodeStatus;
import dev.coracle.raft.RawNode;
import dev.coracle.raft.RoleName;
import java.util.EnumMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.LongSupplier;

/** Counts a member's elections, leader changes and failed requests for {@link MemberActivity}. */
public final class MemberEventCounters {
    private static final RaftException.Kind[] KINDS = RaftException.Kind.values();

    // Used only by the node's event loop.
    private RoleName role = RoleName.FOLLOWER;
    private long elections;
    private long leaderChanges;

    private volatile long leaderSinceNanos;
    private final AtomicLongArray failedCommands = new AtomicLongArray(KINDS.length);
    private final AtomicLong failedReads = new AtomicLong();
    private final LongSupplier automaticRemovals;

    public MemberEventCounters(LongSupplier automaticRemovals) {
        this.automaticRemovals = automaticRemovals;
    }

    /** Records a role change. A pre-vote and the vote that follows it count as one election. */
    public void roleChanged(RoleName newRole) {
        if (newRole == RoleName.PRE_CANDIDATE || (newRole == RoleName.CANDIDATE && role != RoleName.PRE_CANDIDATE)) {
            elections++;
        }
        role = newRole;
    }

    long leaderSinceNanos() {
        return leaderSinceNanos;
    }

    public void leaderChanged(long leader, long nowNanos) {
        leaderSinceNanos = nowNanos;
        if (leader != RawNode.NONE) {
            leaderChanges++;
        }
    }

    /** Counts a failed command. Thread-safe. */
    public void commandFailed(RaftException.Kind kind) {
        failedCommands.incrementAndGet(kind.ordinal());
    }

    /** Counts a failed read. Thread-safe. */
    public void readFailed() {
        failedReads.incrementAndGet();
    }

    /** Builds a {@code MemberActivity} from these counters and the node's status. Called on the node's event loop. */
    MemberActivity activity(NodeStatus status, String unreadyReason) {
        Map<RaftException.Kind, Long> failed = new EnumMap<>(RaftException.Kind.class);
        for (RaftException.Kind kind : KINDS) {
            long count = failedCommands.get(kind.ordinal());
            if (count > 0) {
                failed.put(kind, count);
            }
        }
        return new MemberActivity(
                status.leaderCommit(),
                status.pendingProposals(),
                status.openRequestBytes(),
                status.outstandingWrites(),
                elections,
                leaderChanges,
                failed,
                failedReads.get(),
                unreadyReason,
                status.vitals(),
                false,
                automaticRemovals.getAsLong());
    }
}
