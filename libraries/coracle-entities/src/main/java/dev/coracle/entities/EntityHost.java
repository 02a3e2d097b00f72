package dev.coracle.entities;

import dev.coracle.RaftHostBuilder;
import dev.coracle.entities.internal.services.ServiceAndTaskHandlerRegistry;
import dev.coracle.internal.access.FrameworkAccess;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Registers the services and task handlers that the entities on one host use. Under Spring Boot, the starter registers the
 * context's beans, so an application does not need this class.
 *
 * <pre>{@code
 * RaftHostBuilder builder = Booking.TYPE.addTo(RaftHost.builder(), 16);
 * EntityHost.of(builder)
 *         .service(PriceList.class, prices)
 *         .handler(Booking.CHARGE, (charge, attempt) -> new Paid(provider.charge(charge, attempt.idempotencyKey())));
 * }</pre>
 */
public final class EntityHost {
    /**
     * A dependency injection container that supplies the services and handlers that were not registered directly. Its
     * methods are called on threads that serve the shards, so they must be quick and thread-safe.
     */
    public interface Container {
        /**
         * Returns false while the container cannot tell yet whether it has a service of the given type, or has not
         * finished creating that service, or has shut it down. Commands and queries that ask for the service then wait.
         */
        boolean isReady(Class<?> type);

        /** Returns the service of the given type, or null if the container has none. */
        <T> @Nullable T service(Class<T> type);

        /** Returns false while the container is starting or stopping. Its handlers are not called during that time. */
        boolean isRunning();

        /** Returns the handler for the given task type, or null if the container has none. */
        <S, I> @Nullable TaskHandler<S, I> handler(Task<S, I> task);
    }

    private final ServiceAndTaskHandlerRegistry services;

    private EntityHost(ServiceAndTaskHandlerRegistry services) {
        this.services = services;
    }

    /** Returns the registry of the host that the given builder starts. All entity types on that host share the registry. */
    public static EntityHost of(RaftHostBuilder host) {
        return new EntityHost(FrameworkAccess.get()
                .attachment(host, ServiceAndTaskHandlerRegistry.class, ServiceAndTaskHandlerRegistry::new));
    }

    /**
     * Registers a dependency, such as a price list, that commands and queries look up by class with {@link EntityView#service}. The object must be thread-safe. An earlier registration for the class is replaced.
     *
     * @return this registry
     */
    public <T> EntityHost service(Class<T> type, T service) {
        services.add(type, service);
        return this;
    }

    /**
     * Registers the handler for a type of task. An earlier registration for the task type is replaced.
     *
     * @return this registry
     */
    public <S, I> EntityHost handler(Task<S, I> task, TaskHandler<S, I> handler) {
        services.add(task, handler);
        return this;
    }

    /**
     * Sets the container that supplies the services and handlers that were not registered directly.
     *
     * @return this registry
     */
    public EntityHost container(Container container) {
        services.setContainer(container);
        return this;
    }

    /**
     * Sets how long this host waits for running tasks before it hands over a shard's leadership, for example when it is
     * closed. All shards wait concurrently. A task that takes longer is interrupted, and the next leader runs it again.
     * The default is 20 seconds, and zero disables the wait.
     *
     * @return this registry
     * @throws IllegalArgumentException if the timeout is negative or longer than 10 minutes
     */
    public EntityHost taskHandoverTimeout(Duration timeout) {
        services.setHandoverTimeout(timeout);
        return this;
    }
}
