package dev.coracle.metrics;

import dev.coracle.store.Store;
import dev.coracle.store.StoreCapacity;
import dev.coracle.store.StoreStatus;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tag;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.util.List;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;
import java.util.function.ToLongFunction;

/**
 * Micrometer metrics for a {@link Store}: the locks that this process holds and waits for, and on a member also the
 * store's size. Their names begin with {@code coracle_store}, and reading them sends no requests. The application must
 * declare its own dependency on {@code coracle-store}.
 *
 * <p>Use {@link RaftMetrics} for the store's {@linkplain Store#member member}.
 *
 * <pre>{@code
 * new StoreMetrics(store).bindTo(registry);
 * }</pre>
 */
public final class StoreMetrics implements MeterBinder, AutoCloseable {
    private final Store store;
    private final Tags tags;
    private final RegisteredMeters registrations = new RegisteredMeters();

    /** Creates metrics without tags, for a process with one store. */
    public StoreMetrics(Store store) {
        this(store, List.of());
    }

    /**
     * Creates metrics with tags that distinguish them from those of other stores in the same registry.
     *
     * @param tags the tags for all meters; all stores must use the same tag keys
     */
    public StoreMetrics(Store store, Iterable<Tag> tags) {
        this.store = store;
        this.tags = Tags.of(tags);
    }

    @Override
    public void bindTo(MeterRegistry registry) {
        gauge(
                "coracle.store.holders",
                "Locks and elections that this process holds.",
                () -> store.activity().holders(),
                registry);
        gauge(
                "coracle.store.waiters",
                "Attempts of this process that wait for a lock or an election.",
                () -> store.activity().waiters(),
                registry);
        // Micrometer holds only a weak reference to a meter's source object. Capture the store in the lambda, so that
        // it is not garbage collected.
        registrations.add(
                registry,
                FunctionCounter.builder("coracle.store.lost.holds", store, unused ->
                                (double) store.activity().lostHolds())
                        .description(
                                "Holds that this process has lost, mostly because it could not renew its lease in time."
                                        + " Another process may have had the lock while this one still worked.")
                        .tags(tags)
                        .register(registry));
        // Register the meters for the store's size only if this process holds a replica. Checking member() is not
        // enough: on a host it is empty until the replica has started, whereas capacity() is present from the
        // beginning.
        if (store.member().isPresent() || store.capacity().isPresent()) {
            bindSize(registry);
            bindCapacity(registry);
        }
    }

    private void bindSize(MeterRegistry registry) {
        size(
                "coracle.store.leases",
                "Leases in the store: one for each process that uses locks, and one for each key that expires.",
                StoreStatus::leases,
                registry);
        size("coracle.store.keys", "Keys in the store.", StoreStatus::keys, registry);
        size(
                "coracle.store.revision",
                "The revision that this member has applied. Each request that changes keys raises it by one.",
                StoreStatus::revision,
                registry);
        size(
                "coracle.store.live.bytes",
                "The size of the keys, values and leases. At its limit the store refuses to grow, and grants no locks.",
                StoreStatus::liveBytes,
                registry);
        size(
                "coracle.store.live.limit.bytes",
                "The limit of coracle_store_live_bytes.",
                status -> status.limits().liveBytes(),
                registry);
        size(
                "coracle.store.history.bytes",
                "The size of the history. At its limit the oldest revisions are dropped, which is normal.",
                StoreStatus::historyBytes,
                registry);
        size(
                "coracle.store.history.limit.bytes",
                "The limit of coracle_store_history_bytes.",
                status -> status.limits().historyBytes(),
                registry);
    }

    private void bindCapacity(MeterRegistry registry) {
        capacity(
                "coracle.store.heap.bytes",
                "An estimate of the heap used by keys, values and leases on the member with the least free heap.",
                StoreCapacity::heapUsedBytes,
                registry);
        capacity(
                "coracle.store.heap.limit.bytes",
                "The value of coracle_store_heap_bytes at which the store refuses to grow. A larger heap raises it.",
                capacity -> capacity.heapLimitBytes() == 0 ? Double.NaN : (double) capacity.heapLimitBytes(),
                registry);
        capacity(
                "coracle.store.growth.refused",
                "1 while new keys, leases and locks are refused, by the store's limit or by a heap, and otherwise 0.",
                capacity -> capacity.growthRefused() ? 1 : 0,
                registry);
    }

    private void capacity(
            String name, String description, ToDoubleFunction<StoreCapacity> value, MeterRegistry registry) {
        gauge(
                name,
                description,
                () -> store.capacity()
                        .filter(unused -> !hasStopped())
                        .map(value::applyAsDouble)
                        .orElse(Double.NaN),
                registry);
    }

    private void size(String name, String description, ToLongFunction<StoreStatus> value, MeterRegistry registry) {
        gauge(name, description, () -> sizeNow(value), registry);
    }

    private double sizeNow(ToLongFunction<StoreStatus> value) {
        StoreStatus status = store.activity().status();
        return status == null || hasStopped() ? Double.NaN : (double) value.applyAsLong(status);
    }

    /** Returns whether this process has no running store member, in which case the store's size is unknown. */
    private boolean hasStopped() {
        return store.member().map(member -> member.stopped().isDone()).orElse(true);
    }

    private void gauge(String name, String description, Supplier<Number> value, MeterRegistry registry) {
        registrations.add(
                registry,
                Gauge.builder(name, value).description(description).tags(tags).register(registry));
    }

    /** Removes the store's meters from all registries, so that another store can register its own. */
    @Override
    public void close() {
        registrations.removeAll();
    }
}
