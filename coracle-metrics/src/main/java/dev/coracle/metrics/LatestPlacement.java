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
 * Requests the placement from a host, one request at a time, and caches the result for callers that cannot wait.
 * Thread-safe.
 */
final class LatestPlacement {
    /** The maximum age of a cached result, so that stale data is not shown as current. */
    private static final long KEPT_NANOS = TimeUnit.MINUTES.toNanos(3);

    private final Supplier<CompletableFuture<PlacementStatus>> source;
    private final RecentHistory history;
    private final LongSupplier nanoTime;

    // Guarded by this.
    private CompletableFuture<Boolean> pending = CompletableFuture.completedFuture(true);
    private @Nullable PlacementStatus latest;
    private long answeredNanos;

    LatestPlacement(Supplier<CompletableFuture<PlacementStatus>> source, RecentHistory history, LongSupplier nanoTime) {
        this.source = source;
        this.history = history;
        this.nanoTime = nanoTime;
    }

    /**
     * Requests a new result. The future completes with true when {@link #get} has it, or with false after a failure or
     * the timeout.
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
     * Returns the hosts of each group. The list is empty for groups that run on every host, since those change with the
     * membership.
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
                        .forEach(host -> history.happened(group + " moves to node " + host));
                former.stream()
                        .filter(host -> !hosts.contains(host))
                        .forEach(host -> history.happened(group + " has left node " + host));
            }
        });
    }
}
