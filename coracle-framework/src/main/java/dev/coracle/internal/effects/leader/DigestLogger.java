package dev.coracle.internal.effects.leader;

import dev.coracle.internal.effects.state.EffectEntry;
import dev.coracle.internal.effects.state.EffectState;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Logs the digests of the effects, one entry at a time. Confined to the leader's worker. */
public final class DigestLogger {
    /** How long to batch commands without effects before logging their digest. No effect waits for such a digest. */
    private static final long COLLECT_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    /**
     * The batching delay for commands without effects in a log of outcomes, which a changed rule does not alter. Each
     * command of such a log is already a batch, so with a short delay half of its entries would be digests.
     */
    private static final long COLLECT_OUTCOMES_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    /** The minimum interval between digests in a busy log of outcomes. Effects are delayed by up to this time. */
    private static final long REST_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    private final EffectState state;
    private final boolean logsOutcomes;
    private final int applicationVersion;
    private final EffectProposer proposals;
    private final EffectThread worker;
    private boolean proposing;
    private boolean collecting;
    private boolean collected;

    public DigestLogger(
            EffectState state,
            boolean logsOutcomes,
            int applicationVersion,
            EffectProposer proposals,
            EffectThread worker) {
        this.state = state;
        this.logsOutcomes = logsOutcomes;
        this.applicationVersion = applicationVersion;
        this.proposals = proposals;
        this.worker = worker;
    }

    /**
     * Logs the next digest, if one is due.
     *
     * @param again requests another call of this method
     */
    void advance(Runnable again) {
        EffectEntry.Digest next = proposing ? null : state.nextDigest(applicationVersion);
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
        EffectEntry.Digest next = logsOutcomes ? state.nextDigest(applicationVersion) : null;
        if (next != null && next.digest() != 0) {
            worker.schedule(then, REST_NANOS);
        } else {
            then.run();
        }
    }
}
