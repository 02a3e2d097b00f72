package dev.coracle.server.internal.web;

import dev.coracle.Raft;
import dev.coracle.RaftBuilder;
import dev.coracle.internal.access.FrameworkAccess;
import dev.coracle.metrics.StatusPage;
import dev.coracle.node.transport.HostPort;
import java.io.IOException;
import java.util.function.Consumer;

/**
 * The HTTP API of one member. One {@link WebServer} serves the {@link MemberRoutes}, the {@link MonitoringRoutes}, and
 * the {@link StateMachineHttpRoutes} of the application. A request may be sent to any member. {@link WebAccessPolicy} decides which requests are served, and {@link HttpErrorMapper} lists the HTTP
 * status codes for errors.
 *
 * <p>IDs and terms are written as unsigned 64-bit decimal numbers. A {@code HEAD} request gets the same response as
 * {@code GET}, but without the body.
 */
public final class WebApi implements AutoCloseable {
    private final WebAccessPolicy access;
    private final MemberRoutes member;
    private final MonitoringRoutes monitoring;
    private final WebServer server;

    /**
     * Starts a web server at {@code address}. Until {@link #serve} is called, requests that need a running Raft member
     * get HTTP status 503.
     *
     * @param insecure whether to serve all routes even if the address is beyond loopback
     * @param logLevels a callback that sets the log levels from a string in the format of {@code CORACLE_LOG}. It must
     *     throw an {@link IllegalArgumentException} if the string is invalid
     * @throws IOException if the address cannot be bound
     */
    public WebApi(
            HostPort address,
            boolean insecure,
            PendingRequestLimiter pending,
            Consumer<String> logLevels,
            StateMachineHttpRoutes state)
            throws IOException {
        access = new WebAccessPolicy(address, insecure);
        member = new MemberRoutes(pending, logLevels);
        monitoring = new MonitoringRoutes(pending);
        server = WebServer.start(address, state.maxBodyBytes(), routes -> {
            routes.beforeMatched(access::check);
            HttpErrorMapper.addTo(routes, "The requests are " + state.usage() + MemberRoutes.USAGE);
            state.addTo(routes);
            member.addTo(routes);
            monitoring.addTo(routes);
        });
    }

    /** Returns the port on which the server listens. */
    public int port() {
        return server.port();
    }

    /** Lets the status page show which founders the member of {@code builder} is waiting for. */
    public void observeStartup(RaftBuilder<?, ?, ?> builder) {
        FrameworkAccess.get().onBootstrapStatus(builder, monitoring::showBootstrapStatus);
    }

    /** Starts serving requests, now that the member has started. */
    public void serve(Raft<?, ?, ?> raft, MemberMeters meters, StatusPage page) {
        monitoring.serve(raft, meters::scrape, access.isReadOnly() ? page.readOnly() : page);
        member.serve(raft);
    }

    /** Stops listening, and waits briefly for the requests in progress. */
    @Override
    public void close() {
        server.close();
    }
}
