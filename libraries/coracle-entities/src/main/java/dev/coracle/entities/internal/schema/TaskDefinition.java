package dev.coracle.entities.internal.schema;

import dev.coracle.entities.Command;
import dev.coracle.entities.Task;
import dev.coracle.entities.internal.format.EntityStringValidator;
import java.time.Duration;
import java.util.Objects;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@link Task}. Two definitions are equal if they derive from the same call of {@link #of}. The name and the
 * input class would not be enough, because a task for a different state class may use the same ones.
 */
public record TaskDefinition<S, I>(
        String name,
        Class<I> inputClass,
        EntityValueCodec<I> inputs,
        Duration timeout,
        int concurrency,
        int maxAttempts,
        long maxAgeMillis,
        @Nullable BiFunction<? super I, String, ? extends Command<S, ?>> fallback)
        implements Task<S, I> {
    private static final int MAX_CONCURRENCY = 1024;

    public static <S, I> Task<S, I> of(String name, Class<I> input) {
        return new TaskDefinition<>(
                EntityStringValidator.name("task", name),
                input,
                new EntityValueCodec<>("input of " + name, input),
                Duration.ofSeconds(30),
                16,
                Integer.MAX_VALUE,
                Long.MAX_VALUE,
                null);
    }

    @Override
    public Task<S, I> timeout(Duration time) {
        requireWithin("timeout", time, Duration.ofDays(1));
        return new TaskDefinition<>(name, inputClass, inputs, time, concurrency, maxAttempts, maxAgeMillis, fallback);
    }

    @Override
    public Task<S, I> concurrency(int attempts) {
        if (attempts < 1 || attempts > MAX_CONCURRENCY) {
            throw new IllegalArgumentException("concurrency: " + attempts + " must be from 1 to " + MAX_CONCURRENCY);
        }
        return new TaskDefinition<>(name, inputClass, inputs, timeout, attempts, maxAttempts, maxAgeMillis, fallback);
    }

    @Override
    public Task<S, I> giveUpAfter(int attempts) {
        if (attempts < 1) {
            throw new IllegalArgumentException("giveUpAfter: " + attempts + " must be at least 1");
        }
        return new TaskDefinition<>(name, inputClass, inputs, timeout, concurrency, attempts, maxAgeMillis, fallback);
    }

    @Override
    public Task<S, I> giveUpAfter(Duration time) {
        requireWithin("giveUpAfter", time, Duration.ofDays(365));
        return new TaskDefinition<>(
                name, inputClass, inputs, timeout, concurrency, maxAttempts, time.toMillis(), fallback);
    }

    @Override
    public Task<S, I> fallback(BiFunction<? super I, String, ? extends Command<S, ?>> command) {
        Objects.requireNonNull(command, "command");
        return new TaskDefinition<>(name, inputClass, inputs, timeout, concurrency, maxAttempts, maxAgeMillis, command);
    }

    private static void requireWithin(String field, Duration time, Duration max) {
        if (time.compareTo(Duration.ofMillis(1)) < 0 || time.compareTo(max) > 0) {
            throw new IllegalArgumentException(
                    field + ": " + time + " must be from a millisecond to " + max.toHours() + " hours");
        }
    }

    @Override
    public boolean equals(@Nullable Object other) {
        // Each call of Task.of creates its own input codec, so the codec identifies the task type.
        return other instanceof TaskDefinition<?, ?> task && inputs.equals(task.inputs);
    }

    @Override
    public int hashCode() {
        return name.hashCode();
    }

    @Override
    public String toString() {
        return name;
    }
}
