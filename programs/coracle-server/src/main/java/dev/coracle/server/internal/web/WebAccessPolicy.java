package dev.coracle.server.internal.web;

import dev.coracle.metrics.MonitoringEndpoints;
import dev.coracle.metrics.OriginGuard;
import dev.coracle.metrics.StatusPage;
import dev.coracle.node.transport.HostPort;
import io.javalin.http.Context;
import io.javalin.http.HttpResponseException;
import java.util.Optional;

/**
 * Decides which requests a web port serves. The port has no authentication, so the decision depends on the address at
 * which it listens. The caller's address says nothing, because a local proxy can forward requests from anywhere.
 */
final class WebAccessPolicy {
    private static final String READ_ONLY = "this port listens beyond loopback, so it serves only probes, metrics and"
            + " a read-only status page. Use the coracle command, bind --web-server to 127.0.0.1, or open the port to"
            + " everyone with --insecure";

    private final String host;
    private final boolean loopback;
    private final boolean readOnly;

    WebAccessPolicy(HostPort address, boolean insecure) {
        host = address.host();
        loopback = address.isLoopback();
        readOnly = !loopback && !insecure;
    }

    boolean isReadOnly() {
        return readOnly;
    }

    /** Refuses a request with status 403 unless this port serves it. */
    void check(Context context) {
        refusal(context).ifPresent(reason -> {
            throw new HttpResponseException(403, reason);
        });
    }

    private Optional<String> refusal(Context context) {
        String method = context.req().getMethod();
        String path = context.path();
        boolean reads = method.equals("GET") || method.equals("HEAD");
        if (reads && MonitoringEndpoints.PATHS.contains(path)) {
            return Optional.empty();
        }
        if (readOnly) {
            boolean showsPage = reads && (path.equals(StatusPage.PAGE) || path.equals(StatusPage.DATA));
            return showsPage ? Optional.empty() : Optional.of(READ_ONLY);
        }
        Optional<String> otherHost = loopback ? OriginGuard.hostRefusal(host, context::header) : Optional.empty();
        return otherHost.or(() -> OriginGuard.refusal(method, context::header));
    }
}
