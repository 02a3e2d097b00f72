package dev.coracle.server.internal.web;

import dev.coracle.Raft;
import dev.coracle.metrics.MemberObserver;
import dev.coracle.metrics.MonitoringEndpoints;
import dev.coracle.metrics.RaftMetrics;
import dev.coracle.metrics.StatusPage;
import dev.coracle.metrics.StoreStatusPage;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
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

/**
 * Serves the {@link StatusPage} at {@code /}, and the {@link MonitoringEndpoints} at {@code /metrics}, {@code /health/live} and
 * {@code /health/ready}.
 */
final class MonitoringRoutes implements AutoCloseable {
    private final PendingRequests pending;
    private final JvmGcMetrics garbageCollections = new JvmGcMetrics();
    private final AfterStart<MonitoringEndpoints> endpoints = new AfterStart<>();
    private final AfterStart<StatusPage> statusPage = new AfterStart<>();

    MonitoringRoutes(PendingRequests pending) {
        this.pending = pending;
    }

    void addTo(RoutesConfig routes) {
        HttpText.answerReads(routes, StatusPage.PAGE, this::show);
        HttpText.answerReads(routes, StatusPage.DATA, this::show);
        routes.post("/cluster/{id}/{action}", this::show);
        HttpText.answerReads(routes, StoreStatusPage.LOCKS, this::show);
        HttpText.answerReads(routes, "/locks/list/{which}", this::show);
        routes.post("/locks/free/{which}", this::show);
        routes.post("/locks/revoke/{lease}", this::show);
        MonitoringEndpoints.PATHS.forEach(path -> HttpText.answerReads(routes, path, this::monitor));
    }

    void serve(Raft<?, ?, ?> member, MemberObserver observer, MeterBinder stateMeters, StatusPage page) {
        PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
        new RaftMetrics(member, observer).bindTo(registry);
        stateMeters.bindTo(registry);
        List.of(
                        new JvmInfoMetrics(),
                        new JvmMemoryMetrics(),
                        garbageCollections,
                        new JvmThreadMetrics(),
                        new ProcessorMetrics(),
                        new FileDescriptorMetrics(),
                        new UptimeMetrics())
                .forEach(meters -> meters.bindTo(registry));
        endpoints.set(new MonitoringEndpoints(member, registry::scrape));
        statusPage.set(page);
    }

    @Override
    public void close() {
        garbageCollections.close();
    }

    private void monitor(Context context) {
        if (!endpoints.isSet()) {
            // A start may wait long for its cluster. A liveness probe must not kill the process meanwhile.
            boolean asksForLife = context.path().equals(MonitoringEndpoints.LIVE);
            HttpText.plain(context.status(asksForLife ? 200 : 503), "this member is still starting");
            return;
        }
        respond(context, endpoints.get().get(context.path()));
    }

    private void show(Context context) {
        StatusPage page = statusPage.get();
        pending.answer(
                context,
                () -> page.answer(context.req().getMethod(), context.path(), context::header),
                // In a frame, another site could trick a visitor into pressing the buttons.
                response -> respond(context.header("X-Frame-Options", "DENY"), response));
    }

    private static void respond(Context context, MonitoringEndpoints.Response response) {
        context.status(response.status())
                .header("X-Content-Type-Options", "nosniff")
                .contentType(response.contentType())
                .result(response.body());
    }
}
