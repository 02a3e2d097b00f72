package dev.coracle.metrics;

import dev.coracle.Raft;
import dev.coracle.RaftHost;
import dev.coracle.RaftStatus;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;

/**
 * What monitoring systems and orchestrators ask of a member by HTTP, for any web server: the application hands over the path
 * of a {@code GET} request, and sends what {@link #get} returns.
 *
 * <table>
 * <caption>Paths</caption>
 * <tr><th>path</th><th>answer</th></tr>
 * <tr><td>{@value #METRICS}</td><td>all metrics of the registry in Prometheus' text format</td></tr>
 * <tr><td>{@value #LIVE}</td><td>200 until the member has stopped, then 503: the process should be started again</td></tr>
 * <tr><td>{@value #READY}</td><td>200 while the member is {@linkplain RaftStatus#isReady ready}, otherwise 503: requests
 *     should go to other members</td></tr>
 * </table>
 *
 * <p>An answer takes the same time whatever the state machine holds and does. It takes a second at most, when the member hangs.
 *
 * <pre>{@code
 * PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
 * MonitoringEndpoints endpoints = new MonitoringEndpoints(raft, registry::scrape);
 * }</pre>
 */
public final class MonitoringEndpoints {
    /** The path of the metrics. */
    public static final String METRICS = "/metrics";

    /** The path that tells whether the member runs. */
    public static final String LIVE = "/health/live";

    /** The path that tells whether the member can serve requests. */
    public static final String READY = "/health/ready";

    /** All paths. */
    public static final List<String> PATHS = List.of(METRICS, LIVE, READY);

    /** A usual value for {@code maxLag}, in entries. It counts only where it is passed to the constructor. */
    public static final long DEFAULT_MAX_LAG = 10_000;

    private static final String TEXT = "text/plain; charset=utf-8";

    /**
     * An answer to an HTTP request.
     *
     * @param status HTTP's number for what happened
     * @param contentType the value of the header {@code Content-Type}
     * @param body text, to be sent as UTF-8
     */
    public record Response(int status, String contentType, String body) {}

    private final Monitored member;
    private final Supplier<String> metrics;
    private final long maxLag;
    private final LatestStatus status;

    /**
     * Endpoints whose readiness is that of {@link RaftStatus#isReady}.
     *
     * @param metrics gives all metrics in Prometheus' text format, version 0.0.4
     */
    public MonitoringEndpoints(Raft<?, ?, ?> raft, Supplier<String> metrics) {
        this(raft, metrics, Long.MAX_VALUE);
    }

    /**
     * Endpoints of a member that is also not ready while it is more than a given number of entries behind.
     *
     * @param metrics gives all metrics in Prometheus' text format, version 0.0.4
     * @param maxLag how many committed entries a member that is ready may not have applied yet; not negative
     * @throws IllegalArgumentException if {@code maxLag} is negative
     */
    public MonitoringEndpoints(Raft<?, ?, ?> raft, Supplier<String> metrics, long maxLag) {
        this(Monitored.of(Objects.requireNonNull(raft, "raft")), metrics, maxLag);
    }

    /**
     * Endpoints of a host, which is ready as {@link RaftHost#memberStatus} says: after a start, when its replicas have caught up and
     * vote. A stopped replica changes neither probe, because the other groups still serve.
     *
     * @param metrics gives all metrics in Prometheus' text format, version 0.0.4
     */
    public MonitoringEndpoints(RaftHost host, Supplier<String> metrics) {
        this(Monitored.of(Objects.requireNonNull(host, "host")), metrics, Long.MAX_VALUE);
    }

    private MonitoringEndpoints(Monitored member, Supplier<String> metrics, long maxLag) {
        if (maxLag < 0) {
            throw new IllegalArgumentException("maxLag: " + maxLag + " must not be negative");
        }
        this.member = member;
        this.metrics = Objects.requireNonNull(metrics, "metrics");
        this.maxLag = maxLag;
        this.status = new LatestStatus(member);
    }

    /** Answers a {@code GET} request; with 404 if {@code path} is none of {@link #PATHS}. Any thread may call. */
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
            return member.hasStopped() ? live() : text(503, "the member does not take part yet, or hangs");
        }
        // A host whose groups serve needs no leader of the hosts.
        if (now.leader() == 0 && !now.isReady()) {
            return text(503, "the member knows no leader");
        }
        long lag = LatestStatus.lag(now);
        if (lag > maxLag) {
            return text(503, "the member is " + lag + " entries behind, and ready from " + maxLag + " on");
        }
        return now.isReady()
                ? text(200, "the member is ready")
                : text(503, "the member is not ready: " + now.activity().unreadyReason());
    }

    private static Response text(int status, String text) {
        return new Response(status, TEXT, text + '\n');
    }
}
