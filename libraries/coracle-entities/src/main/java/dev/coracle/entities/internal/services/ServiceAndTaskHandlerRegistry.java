package dev.coracle.entities.internal.services;

import dev.coracle.entities.EntityHost;
import dev.coracle.entities.Task;
import dev.coracle.entities.TaskHandler;
import dev.coracle.entities.internal.schema.TaskDefinition;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** The services and task handlers that are registered on one host. Thread-safe. */
public final class ServiceAndTaskHandlerRegistry {
    private final Map<Class<?>, Object> services = new ConcurrentHashMap<>();
    private final Map<Task<?, ?>, TaskHandler<?, ?>> handlers = new ConcurrentHashMap<>();
    private final Map<Map.Entry<Task<?, ?>, Integer>, TaskConcurrencyLimit> limits = new ConcurrentHashMap<>();
    private volatile EntityHost.@Nullable Container container;
    private volatile long handoverNanos = Duration.ofSeconds(20).toNanos();

    public <T> void add(Class<T> type, T service) {
        services.put(type, type.cast(Objects.requireNonNull(service, "service")));
    }

    public <S, I> void add(Task<S, I> task, TaskHandler<S, I> handler) {
        handlers.put(Objects.requireNonNull(task, "task"), Objects.requireNonNull(handler, "handler"));
    }

    public void setHandoverTimeout(Duration timeout) {
        if (timeout.isNegative() || timeout.compareTo(Duration.ofMinutes(10)) > 0) {
            throw new IllegalArgumentException("taskHandoverTimeout: " + timeout + " must be between 0 and 10 minutes");
        }
        handoverNanos = timeout.toNanos();
    }

    /** Returns how long a planned handover waits for running tasks. */
    public long handoverNanos() {
        return handoverNanos;
    }

    public void setContainer(EntityHost.Container value) {
        container = Objects.requireNonNull(value, "container");
    }

    /**
     * Returns false while the dependency injection container is not ready to supply the given service. Commands that
     * need the service must wait.
     */
    public boolean isReady(Class<?> type) {
        EntityHost.Container current = container;
        return current == null || services.containsKey(type) || current.isReady(type);
    }

    public <T> @Nullable T service(Class<T> type) {
        Object registered = services.get(type);
        EntityHost.Container current = container;
        return registered != null ? type.cast(registered) : current == null ? null : current.service(type);
    }

    /**
     * Returns the handler of a task type, or null if there is none. Asks the dependency injection container only while
     * that container is running.
     */
    @SuppressWarnings("unchecked") // Safe: a handler has the same type arguments as its task.
    public <S, I> @Nullable TaskHandler<S, I> handler(Task<S, I> task) {
        TaskHandler<S, I> registered = (TaskHandler<S, I>) handlers.get(task);
        EntityHost.Container current = container;
        return registered != null || current == null || !current.isRunning() ? registered : current.handler(task);
    }

    /**
     * Returns false while the dependency injection container is starting or stopping. Handlers may be missing during
     * that time.
     */
    public boolean isRunning() {
        EntityHost.Container current = container;
        return current == null || current.isRunning();
    }

    /**
     * Returns this host's concurrency limiter for a task type. Entity types that use the same task type share the
     * limiter only if they configure the same concurrency.
     */
    public TaskConcurrencyLimit limitOf(TaskDefinition<?, ?> task) {
        return limits.computeIfAbsent(
                Map.entry(task, task.concurrency()), absent -> new TaskConcurrencyLimit(task.concurrency()));
    }
}
