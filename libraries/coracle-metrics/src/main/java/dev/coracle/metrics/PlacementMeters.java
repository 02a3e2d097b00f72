package dev.coracle.metrics;

import dev.coracle.PlacementDetails;
import dev.coracle.PlacementStatus;
import dev.coracle.node.text.PhraseMatcher;
import dev.coracle.node.text.Reason;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The meters for the placement of replicas on hosts. Only the leader of the hosts' internal Raft group reports nonzero
 * values, so summing a meter over all hosts gives the value for the cluster. This class is thread-safe.
 */
final class PlacementMeters {
    private static final long FRESH_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long STALLED_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** A replica move, with the number of bytes transferred so far. */
    private record Stage(PlacementStatus.Move move, long bytes) {}

    private final BooleanSupplier leads;
    private final ReplicaPlacementCache placement;
    private final LongSupplier nanoTime;

    // The following fields are guarded by this object's lock.
    private @Nullable PlacementStatus sample;
    private long sampledNanos;
    private Map<Stage, Long> reachedNanos = Map.of();

    PlacementMeters(BooleanSupplier leads, ReplicaPlacementCache placement, LongSupplier nanoTime) {
        this.leads = leads;
        this.placement = placement;
        this.nanoTime = nanoTime;
        sampledNanos = nanoTime.getAsLong() - FRESH_NANOS;
    }

    void bindTo(MeterRegistry registry, Tags tags, RegisteredMeters registrations) {
        List.of(
                        gauge(
                                "coracle.placement.moving",
                                "Groups whose replicas are being moved.",
                                status -> status.moving().size()),
                        gauge(
                                "coracle.placement.planned",
                                "Groups whose next move has not begun.",
                                status -> status.planned().size()),
                        gauge(
                                "coracle.placement.obstacles",
                                "Reasons why groups are not where they should be. `coracle cluster placement` lists them.",
                                status -> status.obstacles().size()),
                        gauge(
                                "coracle.placement.stalled",
                                "Moves that have had a failure, or have made no progress for a minute.",
                                this::stalled),
                        gauge(
                                "coracle.placement.missing.replicas",
                                "Replicas that groups should have, and that no answering host has completely.",
                                PlacementMeters::missing),
                        gauge(
                                "coracle.placement.zones.at.risk",
                                "Zones whose loss would stop a group, or take the majority of the hosts.",
                                status -> status.details().zonesAtRisk().size()))
                .forEach(gauge -> registrations.add(registry, gauge.tags(tags).register(registry)));
    }

    private Gauge.Builder<Supplier<Number>> gauge(
            String name, String description, ToLongFunction<PlacementStatus> value) {
        return Gauge.builder(name, (Supplier<Number>) () -> read(value)).description(description);
    }

    private synchronized long read(ToLongFunction<PlacementStatus> value) {
        if (nanoTime.getAsLong() - sampledNanos >= FRESH_NANOS) {
            sample = null;
            if (leads.getAsBoolean()) {
                // Wait briefly for the current assignment of replicas to hosts. After a timeout, fall back to the
                // result that was fetched for the previous metrics scrape. The wait always times out while any host is
                // unresponsive.
                MemberStatusCache.await(
                        placement.refresh(MemberStatusCache.PATIENCE_NANOS), MemberStatusCache.PATIENCE_NANOS);
                sample = placement.get();
            }
            sampledNanos = nanoTime.getAsLong();
        }
        return sample == null ? 0 : value.applyAsLong(sample);
    }

    private long stalled(PlacementStatus status) {
        Map<Stage, Long> reached = new HashMap<>();
        long stalled = 0;
        for (PlacementStatus.Move move : status.moving()) {
            PlacementDetails.Progress progress = status.details().progress().get(move.group());
            Stage stage = new Stage(move, progress == null ? 0 : progress.bytes());
            long sinceNanos = reachedNanos.getOrDefault(stage, sampledNanos);
            reached.put(stage, sinceNanos);
            if (sampledNanos - sinceNanos >= STALLED_NANOS
                    || (progress != null && !progress.lastFailure().isEmpty())) {
                stalled++;
            }
        }
        reachedNanos = reached;
        return stalled;
    }

    private static long missing(PlacementStatus status) {
        Set<Long> answering = status.hosts().stream()
                .filter(host -> PhraseMatcher.ofUnreadiness(host.problem()) != Reason.HOST_SILENT)
                .map(PlacementStatus.Host::id)
                .collect(Collectors.toSet());
        Map<String, Long> targets = new HashMap<>();
        status.moving().forEach(move -> targets.put(move.group(), move.to()));
        long missing = 0;
        for (PlacementStatus.Group group : status.groups()) {
            long complete = group.hosts().stream()
                    .filter(host -> answering.contains(host) && !host.equals(targets.get(group.name())))
                    .count();
            missing += Math.max(0, group.replicas() - complete);
        }
        return missing;
    }
}
