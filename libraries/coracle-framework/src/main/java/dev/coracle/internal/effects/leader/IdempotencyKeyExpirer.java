package dev.coracle.internal.effects.leader;

import dev.coracle.internal.effects.state.EffectLogEntry;
import dev.coracle.internal.effects.state.EffectState;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Proposes log entries that remove expired idempotency keys. Commands with a new key also remove some expired keys, and
 * this class removes the rest. Only the leader's effect processing thread may use this class, except for
 * {@link #hasWork}.
 */
public final class IdempotencyKeyExpirer {
    /** The maximum number of idempotency keys that one log entry removes. The limit keeps the entry quick to apply. */
    private static final int KEYS_PER_ENTRY = 4096;

    /**
     * How long the removal of an expired key is delayed. The delay lets one log entry also remove the keys that expire
     * in the meantime.
     */
    private static final long DELAY_MILLIS = 1000;

    /** The maximum sleep time, which bounds the delay when the clock is set forward. */
    private static final long MAX_SLEEP_MILLIS = 60_000;

    private final EffectState state;
    private final EffectEntryProposer proposals;
    private final EffectThread worker;
    private volatile boolean sleeping;
    private boolean proposing;

    public IdempotencyKeyExpirer(EffectState state, EffectEntryProposer proposals, EffectThread worker) {
        this.state = state;
        this.proposals = proposals;
        this.worker = worker;
    }

    boolean hasWork() {
        return !sleeping && state.isRecording() && state.sizes().keys() > 0;
    }

    /**
     * Proposes a log entry that removes the expired keys. If no removal is due yet, schedules a wake-up for the time
     * when one will be.
     *
     * @param again a callback that makes the caller invoke this method again
     */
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
                    new EffectLogEntry.ExpireKeys(KEYS_PER_ENTRY),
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
