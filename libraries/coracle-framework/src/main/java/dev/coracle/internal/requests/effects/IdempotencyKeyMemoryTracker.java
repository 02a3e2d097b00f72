package dev.coracle.internal.requests.effects;

import dev.coracle.internal.foundation.settings.MemberTiming;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Returns memory to the host's budget when a replica's idempotency keys expire. Keys expire as time passes, without any
 * log entry, so this class checks for expired keys periodically. It runs on both leaders and followers. Thread-safe.
 */
public final class IdempotencyKeyMemoryTracker {
    private final EffectMemoryLimits limits;
    private final EffectThread worker;
    private final MemberTiming timing;
    private final AtomicBoolean scheduled = new AtomicBoolean();

    public IdempotencyKeyMemoryTracker(EffectMemoryLimits limits, EffectThread worker, MemberTiming timing) {
        this.limits = limits;
        this.worker = worker;
        this.timing = timing;
    }

    /**
     * Schedules a check for expired idempotency keys, unless one is already scheduled. Called whenever the set of keys
     * may have changed.
     */
    public void wake() {
        if (!scheduled.get() && limits.chargesKeys() && scheduled.compareAndSet(false, true)) {
            worker.scheduleWithin(this::update, timing.electionNanos());
        }
    }

    private void update() {
        scheduled.set(false);
        limits.discountExpiredKeys(timing.clock().timeMillis());
        wake();
    }
}
