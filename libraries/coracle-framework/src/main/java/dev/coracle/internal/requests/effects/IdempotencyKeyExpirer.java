package dev.coracle.internal.requests.effects;

import dev.coracle.internal.state.effects.EffectLogEntry;
import dev.coracle.internal.state.effects.EffectState;
import dev.coracle.internal.state.effects.KeyMemoryBudget;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Proposes log entries that remove expired idempotency keys, and that shrink old ones if their memory is short. Commands
 * with a new key also do some of that work, and this class does the rest. Only the leader's effect processing thread
 * may use this class, except for {@link #hasWork}.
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
    private final EffectMemoryLimits limits;
    private final EffectEntryProposer proposals;
    private final EffectThread worker;
    private volatile boolean sleeping;
    private boolean proposing;

    /**
     * Whether the keys are being fitted to their budget. That starts only after a sleep, because a host's budget changes
     * with each command of its other groups.
     */
    private boolean fitting;

    public IdempotencyKeyExpirer(
            EffectState state, EffectMemoryLimits limits, EffectEntryProposer proposals, EffectThread worker) {
        this.limits = limits;
        this.state = state;
        this.proposals = proposals;
        this.worker = worker;
    }

    boolean hasWork() {
        return !sleeping && state.isRecording() && state.sizes().allKeys() > 0;
    }

    /**
     * Proposes a log entry that removes expired keys or shrinks old ones. If neither is due, schedules a wake-up.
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
        KeyMemoryBudget budget = fitting && proposals.isAtLevel11() ? limits.shrinkableKeyBudget() : null;
        if (leftMillis <= 0) {
            propose(new EffectLogEntry.ExpireKeys(KEYS_PER_ENTRY), again);
        } else if (budget != null && state.canShrinkKeys(budget, proposals.nowMillis())) {
            propose(new EffectLogEntry.ShrinkKeys(budget), again);
        } else if (!sleeping) {
            fitting = false;
            sleeping = true;
            worker.schedule(
                    () -> {
                        sleeping = false;
                        fitting = true;
                        again.run();
                    },
                    TimeUnit.MILLISECONDS.toNanos(leftMillis));
        }
    }

    private void propose(EffectLogEntry entry, Runnable again) {
        proposing = true;
        Runnable end = () -> {
            proposing = false;
            again.run();
        };
        proposals.propose(
                entry,
                worker.<@Nullable Object>reply(
                        applied -> end.run(),
                        failure -> worker.schedule(end, proposals.timing().electionNanos())));
    }
}
