package dev.coracle.server.internal.web;

import dev.coracle.Raft;
import dev.coracle.metrics.MemberObserver;
import dev.coracle.metrics.RaftMetrics;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.core.instrument.binder.jvm.JvmGcMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmInfoMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmThreadMetrics;
import io.micrometer.core.instrument.binder.system.FileDescriptorMetrics;
import io.micrometer.core.instrument.binder.system.ProcessorMetrics;
import io.micrometer.core.instrument.binder.system.UptimeMetrics;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.util.List;

/** The metrics of a member, its state machine and its JVM. */
public final class MemberMeters implements AutoCloseable {
    private final PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    private final JvmGcMetrics garbageCollections = new JvmGcMetrics();

    /**
     * Registers the meters of a member.
     *
     * @param observer the observer that was passed to the member's builder
     */
    public MemberMeters(Raft<?, ?, ?> member, MemberObserver observer, MeterBinder stateMeters) {
        List.of(
                        new RaftMetrics(member, observer),
                        stateMeters,
                        new JvmInfoMetrics(),
                        new JvmMemoryMetrics(),
                        garbageCollections,
                        new JvmThreadMetrics(),
                        new ProcessorMetrics(),
                        new FileDescriptorMetrics(),
                        new UptimeMetrics())
                .forEach(meters -> meters.bindTo(registry));
    }

    /** Returns all metrics in Prometheus's text format. */
    public String scrape() {
        return registry.scrape();
    }

    @Override
    public void close() {
        garbageCollections.close();
    }
}
