package dev.coracle.server.internal.web;

import dev.coracle.Raft;
import dev.coracle.metrics.StatusPage;
import dev.coracle.node.transport.HostPort;
import java.io.IOException;
import java.util.function.Consumer;

/**
 * The web API of one member: {@link MemberRoutes}, {@link MonitoringRoutes} and the command's own {@link StateRoutes} on one
 * {@link WebServer}. Any member serves any request. {@link Refusals} lists the statuses of errors.
 *
 * <p>Ids and terms are decimal u64. {@code HEAD} is answered as {@code GET}, without the body.
 */
public final class WebApi implements AutoCloseable {
    private final MemberRoutes member;
    private final MonitoringRoutes monitoring;
    private final WebServer server;

    /**
     * Listens at {@code address}. Requests that need the member are answered with 503 until {@link #serve} is called.
     *
     * @param logLevels sets the log levels from a text like {@code CORACLE_LOG}; throws an {@link IllegalArgumentException} for
     *     an invalid text
     * @throws IOException if it cannot listen there
     */
    public WebApi(HostPort address, PendingRequests pending, Consumer<String> logLevels, StateRoutes state)
            throws IOException {
        member = new MemberRoutes(pending, logLevels);
        monitoring = new MonitoringRoutes(pending);
        server = WebServer.start(address, state.maxBodyBytes(), routes -> {
            Refusals.addTo(routes, "The requests are " + state.usage() + MemberRoutes.USAGE);
            state.addTo(routes);
            member.addTo(routes);
            monitoring.addTo(routes);
        });
    }

    /** Returns the port on which the server listens. */
    public int port() {
        return server.port();
    }

    /** Starts serving requests, now that the member has started. */
    public void serve(Raft<?, ?, ?> raft, MemberMeters meters, StatusPage page) {
        monitoring.serve(raft, meters::scrape, page);
        member.serve(raft);
    }

    /** Stops listening, and waits briefly for the requests in progress. */
    @Override
    public void close() {
        server.close();
    }
}
