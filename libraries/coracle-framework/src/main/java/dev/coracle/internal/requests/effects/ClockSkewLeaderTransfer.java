package dev.coracle.internal.requests.effects;

import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.base.MemberLogger;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.requests.retry.LeaderTaskContext;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Transfers leadership while this member's clock disagrees with the majority's. If no voter passes the probe and takes over, this
 * member remains the leader. Confined to the timer thread.
 */
public final class ClockSkewLeaderTransfer {
    /**
     * The maximum backoff between transfer attempts, in election timeouts. The backoff doubles because each attempt
     * interrupts the group's commands.
     */
    private static final int MAX_PAUSE = 64;

    private final Supplier<@Nullable LeaderTaskContext> context;
    private final MemberLogger log;

    /**
     * How long this member has been the leader while its wall clock disagreed with the majority's, in election
     * timeouts.
     */
    private long timeouts;

    private int tries;

    public ClockSkewLeaderTransfer(Supplier<@Nullable LeaderTaskContext> context, MemberLogger log) {
        this.context = context;
        this.log = log;
    }

    /**
     * Tries to transfer the leadership if this member's clock disagrees with the majority's. Called once per election
     * timeout. The first call that sees a disagreement does nothing, because the clocks of all members may be in the
     * middle of being adjusted.
     */
    void advance(ClockSkewMeasurement vote) {
        LeaderTaskContext local = context.get();
        if (local == null
                || vote.successors().isEmpty()
                || local.node().view().leader() != local.node().id()) {
            timeouts = 0;
        } else if (++timeouts > 1 && (Long.bitCount(timeouts) == 1 || timeouts % MAX_PAUSE == 0)) {
            long voter = vote.successors()
                    .get(Math.floorMod(tries++, vote.successors().size()));
            var unused = local.successors()
                    .findUnlessBackingOff(local, List.of(voter), local.electionNanos())
                    .thenAccept(successor -> {
                        if (successor == voter) {
                            transfer(local, voter, vote);
                        }
                    });
        }
    }

    private void transfer(LeaderTaskContext local, long successor, ClockSkewMeasurement vote) {
        log.delay(MemberIds.nameOf(local.node().id()) + " offers leadership to another voter: its clock is "
                + ClockSkewMonitor.describe(-vote.correctionMillis()) + " the majority's");
        long deadlineNanos = local.clock().nanoTime() + 2 * local.electionNanos();
        local.node().transferLeadership(successor, deadlineNanos, ReplyCallbackFactory.ignored());
    }
}
