package dev.coracle.internal.effects.leader;

import dev.coracle.internal.settings.MemberTiming;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Updates a host's memory budget as a replica's idempotency keys expire, which happens without a log entry. Also runs
 * on followers. Thread-safe.
 */
public final class IdempotencyKeyMemoryTracker {
    private final EffectMemoryLimits limits;
    private final EffectProcessingThread worker;
    private final MemberTiming timing;
    private final AtomicBoolean scheduled = new AtomicBoolean();

    public IdempotencyKeyMemoryTracker(EffectMemoryLimits limits, EffectProcessingThread worker, MemberTiming timing) {
        this.limits = limits;
        this.worker = worker;
        this.timing = timing;
    }

    /** Schedules an update. Called when the idempotency keys may have changed. */
    public void wake() {
        if (!scheduled.get() && limits.chargesKeys() && scheduled.compareAndSet(false, true)) {
            worker.schedule(this::update, timing.electionNanos());
        }
    }

    private void update() {
        scheduled.set(false);
        limits.discountExpiredKeys(timing.clock().timeMillis());
        wake();
    }
}
