package dev.coracle.metrics;

import dev.coracle.Member;
import dev.coracle.PlacementStatus;
import dev.coracle.RaftHost;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The meters of the moves in a cluster of hosts. Only the leader of the hosts asks and reports, so their sum is the cluster's. Thread-safe. */
final class PlacementMeters {
    private static final long FRESH_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final RaftHost host;

    // Guarded by this.
    private @Nullable PlacementStatus sample;
    private long sampledNanos = System.nanoTime() - FRESH_NANOS;

    PlacementMeters(RaftHost host) {
        this.host = host;
    }

    void bindTo(MeterRegistry registry, Tags tags, Registrations registrations) {
        List.of(
                        gauge(
                                "coracle.placement.moving",
                                "Groups whose replicas are being moved.",
                                PlacementStatus::moving),
                        gauge(
                                "coracle.placement.planned",
                                "Groups whose next move has not begun.",
                                PlacementStatus::planned),
                        gauge(
                                "coracle.placement.obstacles",
                                "Reasons why groups are not where they should be. `coracle cluster placement` lists them.",
                                PlacementStatus::obstacles))
                .forEach(gauge -> registrations.add(registry, gauge.tags(tags).register(registry)));
    }

    private Gauge.Builder<Supplier<Number>> gauge(
            String name, String description, Function<PlacementStatus, List<?>> counted) {
        return Gauge.builder(name, (Supplier<Number>) () -> count(counted)).description(description);
    }

    private synchronized int count(Function<PlacementStatus, List<?>> counted) {
        if (System.nanoTime() - sampledNanos >= FRESH_NANOS) {
            boolean leads = host.members().stream()
                    .anyMatch(member -> member.id() == host.id() && member.role() == Member.Role.LEADER);
            sample = leads ? LatestStatus.await(host.placement(), LatestStatus.PATIENCE_NANOS) : null;
            sampledNanos = System.nanoTime();
        }
        return sample == null ? 0 : counted.apply(sample).size();
    }
}
