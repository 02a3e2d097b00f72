package dev.coracle.entities.internal.services;

import dev.coracle.internal.foundation.extension.DecidingStateMachine;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * The environment of a shard that runs without a host, as in a unit test.
 *
 * @param blockingExecutor runs the task handlers; it must not run them during the state machine's {@code decide} call
 */
public record UnitTestShardEnvironment(
        ServiceAndTaskHandlerRegistry services, Supplier<Instant> clock, Executor blockingExecutor, Instant start)
        implements DecidingStateMachine.Environment {
    /** Returns an environment without services and handlers. */
    public static UnitTestShardEnvironment empty() {
        return new UnitTestShardEnvironment(
                new ServiceAndTaskHandlerRegistry(), () -> Instant.EPOCH, attempt -> {}, Instant.EPOCH);
    }

    @Override
    public <T> Optional<T> attachment(Class<T> type) {
        return Optional.of(type.cast(services));
    }

    @Override
    public long nanoTime() {
        // The multiplication may overflow. That is harmless, because callers only subtract these values.
        return Duration.between(start, clock.get()).toMillis() * 1_000_000;
    }

    @Override
    public UUID uniqueId() {
        return UUID.randomUUID();
    }

    @Override
    public void wake() {}
}
