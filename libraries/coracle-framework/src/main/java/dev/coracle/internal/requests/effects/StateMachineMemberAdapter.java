package dev.coracle.internal.requests.effects;

import dev.coracle.RequestObserver;
import dev.coracle.internal.foundation.extension.DecidingStateMachine;
import dev.coracle.internal.foundation.settings.MemberConfiguration;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Gives a {@link DecidingStateMachine} access to its member. Thread-safe. */
final class StateMachineMemberAdapter implements DecidingStateMachine.Environment {
    private final MemberConfiguration<?, ?, ?> settings;
    private final LongSupplier clock;
    private final EffectThread timer;
    private final Executor executor;
    private final Runnable wake;
    private final AtomicLong issuedIds = new AtomicLong();

    StateMachineMemberAdapter(
            MemberConfiguration<?, ?, ?> settings,
            LongSupplier clock,
            EffectThread timer,
            Executor executor,
            Runnable wake) {
        this.settings = settings;
        this.clock = clock;
        this.timer = timer;
        this.executor = executor;
        this.wake = wake;
    }

    @Override
    public <T> Optional<T> attachment(Class<T> type) {
        return Optional.ofNullable(type.cast(settings.attachments.get(type)));
    }

    @Override
    public long nanoTime() {
        return clock.getAsLong();
    }

    @Override
    public void schedule(Runnable task, long delayNanos) {
        timer.schedule(task, delayNanos);
    }

    /**
     * Returns a unique ID in the format of a version 4 UUID. The IDs count up from a random value, which is chosen each
     * time the replica starts.
     */
    @Override
    public UUID uniqueId() {
        UUID first = settings.firstUniqueId;
        long low = first.getLeastSignificantBits() + issuedIds.getAndIncrement();
        return new UUID((first.getMostSignificantBits() & ~0xF000L) | 0x4000L, (low & -1L >>> 2) | Long.MIN_VALUE);
    }

    @Override
    public Executor blockingExecutor() {
        return executor;
    }

    @Override
    public void wake() {
        wake.run();
    }

    @Override
    public RequestObserver.@Nullable Trace traceTask(String type, int attempt) {
        RequestObserver observer = settings.requestObserver;
        return observer == null ? null : observer.onTaskAttempt(settings.group, type, attempt);
    }
}
