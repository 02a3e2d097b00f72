package dev.coracle.internal.requests.effects;

import dev.coracle.internal.state.effects.EffectLogEntry;
import dev.coracle.internal.state.effects.EffectState;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Proposes log entries that contain digests (hashes) of the effects that commands have produced. Members use the
 * digests to verify that they all produced the same ones. One digest entry is in flight at a time. Used only on the
 * leader's worker thread.
 */
public final class EffectDigestProposer {
    /**
     * How long to collect commands that produced no effects before logging one checksum for all of them. The delay is
     * harmless, because no delivery is waiting for that checksum.
     */
    private static final long COLLECT_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    /**
     * How long a group with a {@code DecidingStateMachine} waits before logging a checksum for commands that produced
     * no effects. Nothing depends on such a checksum, and each one costs a round of replication and a file write on
     * every replica.
     */
    private static final long COLLECT_OUTCOMES_NANOS = TimeUnit.SECONDS.toNanos(5);

    /**
     * The minimum interval between checksum entries in a busy group that runs a {@code DecidingStateMachine}. Events
     * and messages are delivered only after their checksum is in the log, so they may be delayed by up to this
     * interval.
     */
    private static final long REST_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    private final EffectState state;
    private final boolean logsOutcomes;
    private final int applicationVersion;
    private final EffectEntryProposer proposals;
    private final EffectThread worker;
    private boolean proposing;
    private boolean collecting;
    private boolean collected;

    public EffectDigestProposer(
            EffectState state,
            boolean logsOutcomes,
            int applicationVersion,
            EffectEntryProposer proposals,
            EffectThread worker) {
        this.state = state;
        this.logsOutcomes = logsOutcomes;
        this.applicationVersion = applicationVersion;
        this.proposals = proposals;
        this.worker = worker;
    }

    /**
     * Proposes the next log entry with a digest of the commands' effects, if one is due.
     *
     * @param again schedules another call of this method. It is run when the proposal has completed, or when a delayed
     *     digest becomes due
     */
    void advance(Runnable again) {
        EffectLogEntry.Digest next = proposing ? null : state.nextDigest(applicationVersion);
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
        EffectLogEntry.Digest next = logsOutcomes ? state.nextDigest(applicationVersion) : null;
        if (next != null && next.digest() != 0) {
            worker.schedule(then, REST_NANOS);
        } else {
            then.run();
        }
    }
}
