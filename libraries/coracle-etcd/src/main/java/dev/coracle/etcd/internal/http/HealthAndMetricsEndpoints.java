package dev.coracle.etcd.internal.http;

import dev.coracle.Member;
import dev.coracle.Raft;
import dev.coracle.etcd.internal.call.EtcdErrors;
import dev.coracle.etcd.internal.call.LocalStoreBackend;
import dev.coracle.etcd.internal.wire.EtcdResponse;
import dev.coracle.etcd.internal.wire.EtcdResponseFactory;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Serves the health probes and metrics in etcd's format. The probes still pass when the store has reached its size
 * limit. A full store continues to serve reads, lease renewals and deletions, and a failing probe would take all
 * members out of service at once.
 */
public final class HealthAndMetricsEndpoints {
    private static final String TEXT = "text/plain; charset=utf-8";
    private static final String PASSED = "";
    private static final String SERIALIZABLE = "serializable_read";
    private static final String LINEARIZABLE = "linearizable_read";
    private static final String NON_LEARNER = "non_learner";
    private static final Map<String, List<String>> CHECKS =
            Map.of("/livez", List.of(SERIALIZABLE), "/readyz", List.of(SERIALIZABLE, LINEARIZABLE, NON_LEARNER));

    private static final PlainHttpResponse VERSION = new PlainHttpResponse(
            HttpResponseStatus.OK,
            PlainHttpResponse.JSON,
            "{\"etcdserver\":\"%1$s\",\"etcdcluster\":\"%1$s\",\"storage\":\"%1$s\"}"
                    .formatted(EtcdResponseFactory.VERSION));

    private final LocalStoreBackend backend;
    private final @Nullable Supplier<String> metrics;

    /**
     * Creates the probes for a store member.
     *
     * @param metrics supplies metrics in Prometheus's text format, and may be slow; null to report only two gauges
     *     about the leader
     */
    public HealthAndMetricsEndpoints(LocalStoreBackend backend, @Nullable Supplier<String> metrics) {
        this.backend = backend;
        this.metrics = metrics;
    }

    /** Returns the handler for a path, or null if there is none. */
    @Nullable
    Supplier<CompletableFuture<EtcdResponse>> find(String path, Map<String, List<String>> query) {
        return switch (path) {
            case "/version" -> () -> CompletableFuture.completedFuture(VERSION);
            case "/health" ->
                () -> health(query.getOrDefault("serializable", List.of()).contains("true"));
            case "/metrics" -> () -> CompletableFuture.supplyAsync(this::scrape, backend.readers());
            default -> findChecks(path, query);
        };
    }

    private @Nullable Supplier<CompletableFuture<EtcdResponse>> findChecks(
            String path, Map<String, List<String>> query) {
        int slash = path.indexOf('/', 1);
        List<String> names = CHECKS.getOrDefault(slash < 0 ? path : path.substring(0, slash), List.of()).stream()
                .filter(name -> slash < 0 || name.equals(path.substring(slash + 1)))
                .toList();
        List<String> excluded = query.getOrDefault("exclude", List.of());
        List<String> wanted =
                names.stream().filter(name -> !excluded.contains(name)).toList();
        return names.isEmpty() ? null : () -> report(wanted, query.containsKey("verbose"));
    }

    private CompletableFuture<EtcdResponse> health(boolean serializable) {
        return (serializable ? CompletableFuture.completedFuture(PASSED) : read()).thenApply(failure -> {
            String reason = failure.isEmpty() ? "" : knowsLeader() ? "RANGE ERROR" : "RAFT NO LEADER";
            return page(
                    failure.isEmpty(),
                    PlainHttpResponse.JSON,
                    "{\"health\":\"" + failure.isEmpty() + "\",\"reason\":\"" + reason + "\"}");
        });
    }

    private CompletableFuture<EtcdResponse> report(List<String> names, boolean verbose) {
        return (names.contains(LINEARIZABLE) ? read() : CompletableFuture.completedFuture(PASSED)).thenApply(read -> {
            StringBuilder lines = new StringBuilder();
            boolean passed = true;
            for (String name : names) {
                // Of etcd's health checks, only the two below can fail. The others always pass, because a member that
                // can respond can also read its own state.
                String failure = switch (name) {
                    case LINEARIZABLE -> read;
                    case NON_LEARNER -> isLearner() ? "not supported for learner" : PASSED;
                    default -> PASSED;
                };
                passed &= failure.isEmpty();
                lines.append(failure.isEmpty() ? "[+]" + name + " ok\n" : "[-]" + name + " failed: " + failure + "\n");
            }
            return page(passed, TEXT, passed ? (verbose ? lines : "") + "ok\n" : lines.toString());
        });
    }

    /** Tries a linearizable read, and completes with the reason for its failure or with {@link #PASSED}. */
    private CompletableFuture<String> read() {
        return knowsLeader()
                ? backend.latestState()
                        .handle((state, failure) -> failure == null
                                ? PASSED
                                : String.valueOf(EtcdErrors.of(failure).getDescription()))
                : CompletableFuture.completedFuture(String.valueOf(EtcdErrors.NO_LEADER.getDescription()));
    }

    private boolean knowsLeader() {
        return backend.raft().leader().isPresent();
    }

    private boolean isLearner() {
        Raft<?, ?, ?> raft = backend.raft();
        return raft.members().stream()
                .anyMatch(member -> member.id() == raft.id() && member.role() == Member.Role.LEARNER);
    }

    private EtcdResponse scrape() {
        String text = metrics != null ? metrics.get() : leaderGauges();
        return page(true, "text/plain; version=0.0.4; charset=utf-8", text);
    }

    private String leaderGauges() {
        return """
                # HELP etcd_server_has_leader Whether this member knows a leader.
                # TYPE etcd_server_has_leader gauge
                etcd_server_has_leader %s
                # HELP etcd_server_is_leader Whether this member leads.
                # TYPE etcd_server_is_leader gauge
                etcd_server_is_leader %s
                """.formatted(knowsLeader() ? 1 : 0, backend.raft().isLeader() ? 1 : 0);
    }

    private static PlainHttpResponse page(boolean passed, String contentType, String text) {
        return new PlainHttpResponse(
                passed ? HttpResponseStatus.OK : HttpResponseStatus.SERVICE_UNAVAILABLE, contentType, text);
    }
}
