package dev.coracle.metrics;

import dev.coracle.MemberChanges;
import dev.coracle.Raft;
import dev.coracle.RaftException;
import dev.coracle.metrics.MonitoringEndpoints.Response;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A web page that tells whether a cluster is healthy, for any web server. It shows a verdict, the state of each member, and
 * the recent load and events of the member that serves it. Its buttons transfer leadership, take snapshots, and promote, demote
 * and remove members. The application passes these requests, below any prefix, to {@link #answer}:
 *
 * <table>
 * <caption>Requests</caption>
 * <tr><th>request</th><th>answer</th></tr>
 * <tr><td>{@code GET} {@value #PAGE}</td><td>the page, which loads nothing from elsewhere</td></tr>
 * <tr><td>{@code GET} {@value #DATA}</td><td>what the page shows, as JSON; later versions may add fields</td></tr>
 * <tr><td>{@code POST /cluster/{id}/{action}}</td><td>200 when the action is done: {@code transfer}, {@code snapshot}, {@code
 *     promote}, {@code demote}, {@code remove}</td></tr>
 * </table>
 *
 * <p>The page authenticates nobody: who may see it may act. Serve it where the port of the members would be served.
 */
public final class StatusPage {
    /** The path of the page. */
    public static final String PAGE = "/";

    /** The path of the data. */
    public static final String DATA = "/cluster.json";

    private static final String HTML = "text/html; charset=utf-8";
    private static final Pattern ACTION = Pattern.compile("/cluster/(\\d{1,20})/([a-z]+)");

    private final Raft<?, ?, ?> raft;
    private final RecentHistory history;
    private final MemberEvents memberEvents;
    private final String page = resource("status-page.html")
            .replace("/* status-page.css */", resource("status-page.css"))
            .replace("/* status-page.js */", resource("status-page.js"));
    private final boolean readOnly;

    /** @param observer the one that {@code raft} was built with */
    public StatusPage(Raft<?, ?, ?> raft, MemberObserver observer) {
        this(raft, observer.history, observer.memberEvents, false);
    }

    private StatusPage(Raft<?, ?, ?> raft, RecentHistory history, MemberEvents memberEvents, boolean readOnly) {
        this.raft = raft;
        this.history = history;
        this.memberEvents = memberEvents;
        this.readOnly = readOnly;
    }

    private static String resource(String name) {
        try (InputStream in = StatusPage.class.getResourceAsStream(name)) {
            if (in == null) {
                throw new IllegalStateException(name + " is missing in the jar");
            }
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The same page without buttons. It refuses all actions with status 403. */
    public StatusPage readOnly() {
        return new StatusPage(raft, history, memberEvents, true);
    }

    /**
     * Answers a request. Actions must pass the {@link OriginGuard}.
     *
     * @param path the part of the path below the place where the page is mounted
     * @param headers returns the request's header of a name, or null
     */
    public CompletableFuture<Response> answer(String method, String path, Function<String, @Nullable String> headers) {
        Optional<String> refusal = OriginGuard.refusal(method, headers);
        if (refusal.isPresent()) {
            return CompletableFuture.completedFuture(text(403, refusal.get()));
        }
        return switch (method) {
            case "GET", "HEAD" -> get(path);
            case "POST" -> act(path);
            default -> CompletableFuture.completedFuture(text(404, "there is no " + method + " " + path));
        };
    }

    /** Answers a {@code GET} request. */
    public CompletableFuture<Response> get(String path) {
        if (path.equals(PAGE)) {
            return CompletableFuture.completedFuture(new Response(200, HTML, page));
        }
        return path.equals(DATA) ? data() : CompletableFuture.completedFuture(text(404, "there is no " + path));
    }

    private CompletableFuture<Response> data() {
        long changesBefore = memberEvents.changes();
        return raft.reports().handle((reports, failure) -> {
            if (failure != null) {
                return failed(failure);
            }
            memberEvents.reported(reports, changesBefore);
            return new Response(
                    200, "application/json", ClusterJson.of(raft.clusterName(), raft.id(), readOnly, reports, history));
        });
    }

    /**
     * Answers a {@code POST} request.
     *
     * @param fetchSite the request's header {@code Sec-Fetch-Site}, or null
     * @deprecated Browsers do not send that header to plain HTTP hosts, so pages of other sites can act there. Use {@link #answer}.
     */
    @Deprecated
    @SuppressWarnings("InlineMeSuggester") // Callers must pass all headers instead.
    public CompletableFuture<Response> post(String path, @Nullable String fetchSite) {
        return answer("POST", path, name -> name.equals("Sec-Fetch-Site") ? fetchSite : null);
    }

    private CompletableFuture<Response> act(String path) {
        if (readOnly) {
            return CompletableFuture.completedFuture(text(403, "this page is read-only"));
        }
        Matcher matcher = ACTION.matcher(path);
        CompletableFuture<?> done = null;
        if (matcher.matches()) {
            try {
                done = act(matcher.group(2), Long.parseUnsignedLong(matcher.group(1)));
            } catch (NumberFormatException e) {
                // No id has more than 64 bits.
            }
        }
        return done == null
                ? CompletableFuture.completedFuture(text(404, "there is no " + path))
                : done.handle((result, failure) -> failure == null ? text(200, "done") : failed(failure));
    }

    private @Nullable CompletableFuture<?> act(String action, long id) {
        return switch (action) {
            case "transfer" -> raft.transferLeadership(id);
            case "promote" -> raft.change(MemberChanges.none().promote(id));
            case "demote" -> raft.change(MemberChanges.none().demote(id));
            case "remove" -> raft.remove(id);
            case "snapshot" -> id == raft.id() ? raft.snapshot() : null;
            default -> null;
        };
    }

    private static Response failed(Throwable thrown) {
        RaftException failure = RaftException.of(thrown);
        boolean refused = failure.certainty() == RaftException.Certainty.NOT_DONE;
        return text(refused ? 409 : 503, String.valueOf(failure.getMessage()));
    }

    private static Response text(int status, String text) {
        return new Response(status, "text/plain; charset=utf-8", text + '\n');
    }
}
