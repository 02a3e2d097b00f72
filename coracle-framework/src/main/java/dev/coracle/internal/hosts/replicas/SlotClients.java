package dev.coracle.internal.hosts.replicas;

import dev.coracle.internal.request.Route;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A host's route to one group, and its client. Each is created at its first use, and ends with the group's slot. Thread-safe. */
public final class SlotClients {
    private final AtomicReference<@Nullable Route> route = new AtomicReference<>();
    private final AtomicReference<@Nullable Object> client = new AtomicReference<>();

    /** The host's way to the group's leader, for its own requests. */
    Route route(Supplier<Route> newRoute) {
        return once(route, newRoute);
    }

    /** The application's client of the group. */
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
