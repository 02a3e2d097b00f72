package dev.coracle.internal.hosts.replicas;

import dev.coracle.internal.requests.retry.LeaderRequestRouter;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Caches two objects for one group on a host. One is the router that sends the host's internal requests to the group's
 * leader, and the other is the application's client for the group. Each is created on first use, and is kept for as
 * long as the host knows the group. Thread-safe.
 */
public final class GroupClientCache {
    private final AtomicReference<@Nullable LeaderRequestRouter> route = new AtomicReference<>();
    private final AtomicReference<@Nullable Object> client = new AtomicReference<>();

    /** Returns the router that sends the host's internal requests to the group's leader, creating it if necessary. */
    LeaderRequestRouter route(Supplier<LeaderRequestRouter> newRoute) {
        return once(route, newRoute);
    }

    /** Returns the application's client for the group, creating it if necessary. */
    public Object client(Supplier<Object> newClient) {
        return once(client, newClient);
    }

    private static <T> T once(AtomicReference<@Nullable T> place, Supplier<T> factory) {
        if (place.get() == null) {
            place.compareAndSet(null, factory.get());
        }
        return Objects.requireNonNull(place.get());
    }
}
