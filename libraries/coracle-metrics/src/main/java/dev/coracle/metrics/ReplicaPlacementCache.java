package dev.coracle.metrics;

import dev.coracle.PlacementStatus;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Fetches the current assignment of replicas to hosts (the placement), and caches it for callers that cannot wait for a
 * response. At most one request is in flight at a time. This class is thread-safe.
 */
final class ReplicaPlacementCache {
    /** The maximum age of a cached result, so that stale data is not shown as current. */
    private static final long KEPT_NANOS = TimeUnit.MINUTES.toNanos(3);

    private final Supplier<CompletableFuture<PlacementStatus>> source;
    private final LoadAndEventHistory history;
    private final LongSupplier nanoTime;

    // The following fields are guarded by this object's lock.
    private CompletableFuture<Boolean> pending = CompletableFuture.completedFuture(true);
    private @Nullable PlacementStatus latest;
    private long answeredNanos;

    ReplicaPlacementCache(
            Supplier<CompletableFuture<PlacementStatus>> source, LoadAndEventHistory history, LongSupplier nanoTime) {
        this.source = source;
        this.history = history;
        this.nanoTime = nanoTime;
    }

    /**
     * Requests the current replica placement, unless a request is already in flight. The returned future completes with
     * true once {@link #get} returns the new placement, or with false if the request fails or times out.
     */
    synchronized CompletableFuture<Boolean> refresh(long patienceNanos) {
        if (pending.isDone()) {
            pending = source.get().thenAccept(this::keep).handle((done, failure) -> failure == null);
        }
        return pending.copy().completeOnTimeout(false, patienceNanos, TimeUnit.NANOSECONDS);
    }

    synchronized @Nullable PlacementStatus get() {
        return nanoTime.getAsLong() - answeredNanos < KEPT_NANOS ? latest : null;
    }

    private synchronized void keep(PlacementStatus status) {
        PlacementStatus before = get();
        if (before != null) {
            recordChanges(hostsOf(before), hostsOf(status));
        }
        latest = status;
        answeredNanos = nanoTime.getAsLong();
    }

    /**
     * Returns the IDs of each group's hosts, by group name. A group that runs on every host gets an empty list, so that
     * a membership change is not mistaken for a replica move.
     */
    private static Map<String, List<Long>> hostsOf(PlacementStatus status) {
        Map<String, List<Long>> hosts = new TreeMap<>();
        status.groups().forEach(group -> hosts.put(group.name(), group.replicas() == 0 ? List.of() : group.hosts()));
        return hosts;
    }

    private void recordChanges(Map<String, List<Long>> before, Map<String, List<Long>> after) {
        before.keySet().stream()
                .filter(group -> !after.containsKey(group))
                .forEach(group -> history.happened(group + " was deleted"));
        after.forEach((group, hosts) -> {
            List<Long> former = before.get(group);
            if (former == null) {
                history.happened(group + " was created");
            } else if (!former.isEmpty() && !hosts.isEmpty()) {
                hosts.stream()
                        .filter(host -> !former.contains(host))
                        .forEach(host -> history.happened(group + " is moving to host " + host));
                former.stream()
                        .filter(host -> !hosts.contains(host))
                        .forEach(host -> history.happened(group + " has left host " + host));
            }
        });
    }
}
