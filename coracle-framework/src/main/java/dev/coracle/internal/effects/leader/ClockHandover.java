package dev.coracle.internal.effects.leader;

import dev.coracle.internal.base.Ids;
import dev.coracle.internal.base.MemberLog;
import dev.coracle.internal.base.Replies;
import dev.coracle.internal.request.TaskContext;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Passes the leadership on while this member's clock is outvoted. If nobody takes it, the member leads on. Confined to the timer. */
public final class ClockHandover {
    /** Each try interrupts the group's commands, so the pause after it doubles up to this many election timeouts. */
    private static final int MAX_PAUSE = 64;

    private final Supplier<@Nullable TaskContext> context;
    private final MemberLog log;

    /** For how many election timeouts this member has led with an outvoted clock. */
    private long timeouts;

    private int tries;

    public ClockHandover(Supplier<@Nullable TaskContext> context, MemberLog log) {
        this.context = context;
        this.log = log;
    }

    /** Called once in each election timeout. The first call only waits, since all clocks may just be being set. */
    void advance(ClockVote vote) {
        TaskContext local = context.get();
        if (local == null
                || vote.successors().isEmpty()
                || local.node().view().leader() != local.node().id()) {
            timeouts = 0;
        } else if (++timeouts > 1 && (Long.bitCount(timeouts) == 1 || timeouts % MAX_PAUSE == 0)) {
            log.delay(Ids.nameOf(local.node().id()) + " offers leadership to another voter: its clock is "
                    + ClockCheck.describe(-vote.correctionMillis()) + " the majority's");
            long successor = vote.successors()
                    .get(Math.floorMod(tries++, vote.successors().size()));
            local.node()
                    .transferLeadership(
                            successor, local.clock().nanoTime() + 2 * local.electionNanos(), Replies.ignored());
        }
    }
}
