package dev.coracle.internal.hosted;

import dev.coracle.internal.catalogue.CatalogueState;
import dev.coracle.internal.delivery.Recipients;
import dev.coracle.internal.request.Route;
import java.util.Map;
import java.util.OptionalInt;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The groups of a host as the recipients of each other's messages. Thread-safe. */
final class HostRecipients implements Recipients {
    private final Function<String, @Nullable ReplicaSlot> slots;
    private final Function<ReplicaSlot, Route> newRoute;
    private final Map<String, Route> routes = new ConcurrentHashMap<>();

    /** The last state that the host's replicas follow. */
    private volatile CatalogueState catalogue = CatalogueState.EMPTY;

    HostRecipients(Function<String, @Nullable ReplicaSlot> slots, Function<ReplicaSlot, Route> newRoute) {
        this.slots = slots;
        this.newRoute = newRoute;
    }

    void follow(CatalogueState state) {
        catalogue = state;
    }

    @Override
    public OptionalInt shardsOf(String recipient) {
        CatalogueState state = catalogue;
        return state.has(recipient) ? OptionalInt.of(state.shards().getOrDefault(recipient, 0)) : OptionalInt.empty();
    }

    @Override
    public @Nullable Route routeTo(String group) {
        ReplicaSlot slot = slots.apply(group);
        return slot == null ? null : routes.computeIfAbsent(group, absent -> newRoute.apply(slot));
    }
}
