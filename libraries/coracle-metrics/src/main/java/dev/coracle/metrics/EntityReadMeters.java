package dev.coracle.metrics;

import dev.coracle.internal.foundation.extension.EntityReadCounters;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Stream;

/** The meters for the scans and waits of entities. They cover the whole process. */
final class EntityReadMeters {
    private EntityReadMeters() {}

    static void bind(MeterRegistry registry, Tags tags, RegisteredMeters registrations) {
        Stream.of(
                        FunctionCounter.builder(
                                        "coracle.entities.scan.steps", EntityReadCounters.SCAN_STEPS, LongAdder::sum)
                                .description("Steps of searches that ran without an index.")
                                .tags(tags)
                                .register(registry),
                        FunctionCounter.builder(
                                        "coracle.entities.scans.refused",
                                        EntityReadCounters.REFUSED_SCANS,
                                        LongAdder::sum)
                                .description("Scans that were refused because a queue was full.")
                                .tags(tags)
                                .register(registry),
                        Gauge.builder("coracle.entities.scans.queued", EntityReadCounters.QUEUED_SCANS::sum)
                                .description("Scans in the queues of shards and callers.")
                                .tags(tags)
                                .register(registry),
                        Gauge.builder("coracle.entities.waits", EntityReadCounters.PENDING_WAITS::sum)
                                .description("Pending calls of EntityRef.await.")
                                .tags(tags)
                                .register(registry))
                .forEach(meter -> registrations.add(registry, meter));
    }
}
