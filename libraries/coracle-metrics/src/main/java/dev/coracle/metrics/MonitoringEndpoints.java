package dev.coracle.metrics;

import dev.coracle.Raft;
import dev.coracle.RaftHost;
import dev.coracle.RaftStatus;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;

/**
 * HTTP endpoints for monitoring systems and orchestrators, independent of any web server. The application passes the
 * path of a {@code GET} request to {@link #get}, and sends the response that it returns.
 * <table>
 * <caption>Paths</caption>
 * <tr><th>Path</th><th>Response</th></tr>
 * <tr><td>{@value #METRICS}</td><td>all metrics of the registry, in Prometheus' text format</td></tr>
 * <tr><td>{@value #LIVE}</td><td>200 until the member has stopped, then 503: the process should be restarted</td></tr>
 * <tr><td>{@value #READY}</td><td>200 while the member is {@linkplain RaftStatus#isReady ready}, otherwise 503:
 * requests should go to other members</td></tr>
 * </table>
 *
 * <p>The response time does not depend on the state machine's size or activity. If the member hangs, it is at most a
 * second.
 *
 * <pre>{@code
 * PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
 * MonitoringEndpoints endpoints = new MonitoringEndpoints(raft, registry::scrape);
 * }</pre>
 */
public final class MonitoringEndpoints {
    /** The path of the Prometheus metrics. */
    public static final String METRICS = "/metrics";

    /** The path of the liveness probe, which reports whether the member is running. */
    public static final String LIVE = "/health/live";

    /** The path of the readiness probe, which reports whether the member can serve requests. */
    public static final String READY = "/health/ready";

    /** All paths that {@link #get} serves. */
    public static final List<String> PATHS = List.of(METRICS, LIVE, READY);

    /**
     * A suggested value for the constructor's {@code maxLag} argument: the maximum number of unapplied log entries on a
     * ready member. Despite its name, this value is not used unless it is passed explicitly.
     */
    public static final long DEFAULT_MAX_LAG = 10_000;

    private static final String TEXT = "text/plain; charset=utf-8";

    /**
     * An HTTP response.
     *
     * @param status the HTTP status code
     * @param contentType the value of the {@code Content-Type} header
     * @param body the body, to be sent as UTF-8
     */
    public record Response(int status, String contentType, String body) {}

    private final MonitoredMemberOrHost member;
    private final Supplier<String> metrics;
    private final long maxLag;
    private final MemberStatusCache status;

    /**
     * Creates endpoints for a member, which is ready when {@link RaftStatus#isReady} is true.
     *
     * @param metrics supplies all metrics in Prometheus' text format, version 0.0.4
     */
    public MonitoringEndpoints(Raft<?, ?, ?> raft, Supplier<String> metrics) {
        this(raft, metrics, Long.MAX_VALUE);
    }

    /**
     * Creates endpoints for a member, which is ready when {@link RaftStatus#isReady} is true and it lags by at most
     * {@code maxLag} entries.
     *
     * @param metrics supplies all metrics in Prometheus' text format, version 0.0.4
     * @param maxLag the maximum number of committed but unapplied entries on a ready member
     * @throws IllegalArgumentException if {@code maxLag} is negative
     */
    public MonitoringEndpoints(Raft<?, ?, ?> raft, Supplier<String> metrics, long maxLag) {
        this(MonitoredMemberOrHost.of(Objects.requireNonNull(raft, "raft")), metrics, maxLag);
    }

    /**
     * Creates endpoints for a host. After a start, the host is ready once its replicas have caught up and are voters;
     * see {@link RaftHost#memberStatus}. If a single replica stops later, the host stays live and ready, because its
     * other groups still serve requests.
     *
     * @param metrics supplies all metrics in Prometheus' text format, version 0.0.4
     */
    public MonitoringEndpoints(RaftHost host, Supplier<String> metrics) {
        this(MonitoredMemberOrHost.of(Objects.requireNonNull(host, "host")), metrics, Long.MAX_VALUE);
    }

    private MonitoringEndpoints(MonitoredMemberOrHost member, Supplier<String> metrics, long maxLag) {
        if (maxLag < 0) {
            throw new IllegalArgumentException("maxLag: " + maxLag + " must not be negative");
        }
        this.member = member;
        this.metrics = Objects.requireNonNull(metrics, "metrics");
        this.maxLag = maxLag;
        this.status = new MemberStatusCache(member);
    }

    /**
     * Returns the response to a {@code GET} request, which has status 404 if {@code path} is not one of {@link #PATHS}.
     * Thread-safe.
     */
    public Response get(String path) {
        return switch (path) {
            case METRICS -> new Response(200, "text/plain; version=0.0.4; charset=utf-8", metrics.get());
            case LIVE -> live();
            case READY -> ready();
            default -> text(404, "there is no " + path + "; the paths are " + String.join(", ", PATHS));
        };
    }

    private Response live() {
        return member.hasStopped()
                ? text(
                        503,
                        "the member has stopped: "
                                + member.stopped().get().join().text())
                : text(200, "the member runs");
    }

    private Response ready() {
        RaftStatus now = status.get();
        if (now == null) {
            return member.hasStopped() ? live() : text(503, "the member has not joined yet, or hangs");
        }
        // Report a missing leader only if the member is also not ready. A host can be ready while the hosts' internal
        // Raft group has no leader, because the application's groups can still serve requests.
        if (now.leader() == 0 && !now.isReady()) {
            return text(503, "the member knows no leader");
        }
        long lag = MemberStatusCache.lag(now);
        if (lag > maxLag) {
            return text(
                    503,
                    "the member is " + lag + (lag == 1 ? " entry" : " entries") + " behind, and must be within "
                            + maxLag + " to be ready");
        }
        return now.isReady()
                ? text(200, "the member is ready")
                : text(503, "the member is not ready: " + now.activity().unreadyReason());
    }

    private static Response text(int status, String text) {
        return new Response(status, TEXT, text + '\n');
    }
}
