package dev.coracle.server.internal.web;

import dev.coracle.Raft;
import dev.coracle.metrics.MonitoringEndpoints;
import dev.coracle.metrics.StatusPage;
import dev.coracle.metrics.StoreStatusPage;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import java.util.function.Supplier;

/**
 * Serves the {@link StatusPage} at {@code /}, and the {@link MonitoringEndpoints} at {@code /metrics}, {@code /health/live} and
 * {@code /health/ready}.
 */
final class MonitoringRoutes {
    private static final String STARTING =
            "This member is still starting. The status page appears here when it has started.\n";

    private final PendingRequestLimiter pending;
    private final LateInitializedValue<MonitoringEndpoints> endpoints = new LateInitializedValue<>();
    private final LateInitializedValue<StatusPage> statusPage = new LateInitializedValue<>();
    private volatile String startupStatus = "Its log says what it is waiting for.";

    MonitoringRoutes(PendingRequestLimiter pending) {
        this.pending = pending;
    }

    void addTo(RoutesConfig routes) {
        HttpExchangeUtils.answerReads(routes, StatusPage.PAGE, this::show);
        HttpExchangeUtils.answerReads(routes, StatusPage.DATA, this::show);
        routes.post("/cluster/{id}/{action}", this::show);
        HttpExchangeUtils.answerReads(routes, StoreStatusPage.LOCKS, this::show);
        HttpExchangeUtils.answerReads(routes, "/locks/list/{which}", this::show);
        routes.post("/locks/free/{which}", this::show);
        routes.post("/locks/revoke/{lease}", this::show);
        MonitoringEndpoints.PATHS.forEach(path -> HttpExchangeUtils.answerReads(routes, path, this::monitor));
    }

    void showBootstrapStatus(String status) {
        startupStatus = "It has no data, and " + status;
    }

    void serve(Raft<?, ?, ?> member, Supplier<String> metrics, StatusPage page) {
        endpoints.set(new MonitoringEndpoints(member, metrics));
        statusPage.set(page);
    }

    private void monitor(Context context) {
        if (!endpoints.isSet()) {
            // Report the process as live during startup, which may wait a long time for the cluster. A liveness probe
            // must not kill it meanwhile.
            boolean asksForLife = context.path().equals(MonitoringEndpoints.LIVE);
            HttpExchangeUtils.plain(context.status(asksForLife ? 200 : 503), "this member is still starting");
            return;
        }
        respond(context, endpoints.get().get(context.path()));
    }

    private void show(Context context) {
        if (!statusPage.isSet() && context.path().equals(StatusPage.PAGE)) {
            HttpExchangeUtils.plain(context.status(503).header("Refresh", "1"), STARTING + startupStatus);
            return;
        }
        StatusPage page = statusPage.get();
        pending.answer(
                context,
                () -> page.answer(context.req().getMethod(), context.path(), context::header),
                // Forbid framing, which another site could use to trick a visitor into pressing the buttons
                // (clickjacking).
                response -> respond(context.header("X-Frame-Options", "DENY"), response));
    }

    private static void respond(Context context, MonitoringEndpoints.Response response) {
        context.status(response.status())
                .header("X-Content-Type-Options", "nosniff")
                .contentType(response.contentType())
                .result(response.body());
    }
}
