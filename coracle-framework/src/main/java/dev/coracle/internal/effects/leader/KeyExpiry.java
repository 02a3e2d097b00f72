package dev.coracle.internal.effects.leader;

import dev.coracle.internal.effects.state.EffectEntry;
import dev.coracle.internal.effects.state.EffectState;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Logs the removal of expired keys that no new key has removed. Confined to the leader's worker, but for {@link #hasWork}. */
public final class KeyExpiry {
    /** A few milliseconds of the applier's time. */
    private static final int KEYS_PER_ENTRY = 4096;

    /** Lets the keys of a second collect for one entry. */
    private static final long DELAY_MILLIS = 1000;

    /** Bounds the delay when the clock is set forward. */
    private static final long MAX_SLEEP_MILLIS = 60_000;

    private final EffectState state;
    private final Proposals proposals;
    private final EffectThread worker;
    private volatile boolean sleeping;
    private boolean proposing;

    public KeyExpiry(EffectState state, Proposals proposals, EffectThread worker) {
        this.state = state;
        this.proposals = proposals;
        this.worker = worker;
    }

    boolean hasWork() {
        return !sleeping && state.isRecording() && state.sizes().keys() > 0;
    }

    /** @param again asks for another call */
    void advance(Runnable again) {
        long firstMillis = proposing || !state.isRecording()
                ? Long.MAX_VALUE
                : state.counts().firstExpiryMillis();
        if (firstMillis == Long.MAX_VALUE) {
            return;
        }
        long leftMillis = Math.min(firstMillis - proposals.nowMillis(), MAX_SLEEP_MILLIS) + DELAY_MILLIS;
        if (leftMillis <= 0) {
            proposing = true;
            Runnable end = () -> {
                proposing = false;
                again.run();
            };
            proposals.propose(
                    new EffectEntry.ExpireKeys(KEYS_PER_ENTRY),
                    worker.<@Nullable Object>reply(
                            applied -> end.run(),
                            failure -> worker.schedule(end, proposals.timing().electionNanos())));
        } else if (!sleeping) {
            sleeping = true;
            worker.schedule(
                    () -> {
                        sleeping = false;
                        again.run();
                    },
                    TimeUnit.MILLISECONDS.toNanos(leftMillis));
        }
    }
}
