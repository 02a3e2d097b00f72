package dev.coracle.internal.effects.leader;

import dev.coracle.internal.effects.state.OutboxAndTimerLogEntry;
import dev.coracle.internal.effects.state.OutboxAndTimerState;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Writes digests (hashes) of the effects that commands have produced to the log, so that members can verify that they
 * computed the same events, messages and timers. One digest entry is in flight at a time. Confined to the leader's
 * worker.
 */
public final class SideEffectChecksumProposer {
    /**
     * How long to collect commands that produced no effects before logging one digest for all of them. The delay is
     * harmless, because no event, message or timer is waiting for that digest.
     */
    private static final long COLLECT_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    /**
     * How long a {@code DecidingStateMachine}'s group collects commands that produced no effects before logging one
     * digest for all of them. The delay is long because each command of such a group is already a batch, so that with a
     * short delay every second entry would be a digest.
     */
    private static final long COLLECT_OUTCOMES_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    /**
     * The minimum interval between digest entries in a busy group that runs a {@code DecidingStateMachine}. An event or
     * message is delivered only after a digest that covers it has been logged, so it may be delayed by up to this
     * interval.
     */
    private static final long REST_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    private final OutboxAndTimerState state;
    private final boolean logsOutcomes;
    private final int applicationVersion;
    private final OutboxAndTimerEntryProposer proposals;
    private final OutboxAndTimerThread worker;
    private boolean proposing;
    private boolean collecting;
    private boolean collected;

    public SideEffectChecksumProposer(
            OutboxAndTimerState state,
            boolean logsOutcomes,
            int applicationVersion,
            OutboxAndTimerEntryProposer proposals,
            OutboxAndTimerThread worker) {
        this.state = state;
        this.logsOutcomes = logsOutcomes;
        this.applicationVersion = applicationVersion;
        this.proposals = proposals;
        this.worker = worker;
    }

    /**
     * Proposes the next digest entry, if one is due.
     *
     * @param again a callback that schedules another call of this method; it is run when the proposal or a delay has
     *     ended
     */
    void advance(Runnable again) {
        OutboxAndTimerLogEntry.Digest next = proposing ? null : state.nextDigest(applicationVersion);
        if (next == null) {
            return;
        }
        if (next.digest() != 0 || collected) {
            proposing = true;
            collected = false;
            Runnable end = () -> {
                proposing = false;
                again.run();
            };
            proposals.propose(
                    next,
                    worker.<@Nullable Object>reply(
                            applied -> restIfBusy(end),
                            failure -> worker.schedule(end, proposals.timing().tickNanos())));
        } else if (!collecting) {
            collecting = true;
            worker.schedule(
                    () -> {
                        collecting = false;
                        collected = true;
                        again.run();
                    },
                    logsOutcomes ? COLLECT_OUTCOMES_NANOS : COLLECT_NANOS);
        }
    }

    private void restIfBusy(Runnable then) {
        OutboxAndTimerLogEntry.Digest next = logsOutcomes ? state.nextDigest(applicationVersion) : null;
        if (next != null && next.digest() != 0) {
            worker.schedule(then, REST_NANOS);
        } else {
            then.run();
        }
    }
}
