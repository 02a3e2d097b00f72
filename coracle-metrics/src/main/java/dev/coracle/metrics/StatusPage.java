package dev.coracle.metrics;

import dev.coracle.MemberChanges;
import dev.coracle.MemberReport;
import dev.coracle.Raft;
import dev.coracle.RaftException;
import dev.coracle.metrics.MonitoringEndpoints.Response;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A page for people about a cluster, for any web server: members, roles and log positions, what is wrong, throughput and
 * latency of the last minutes, and the last events of one member. It hands leadership over, takes snapshots, promotes, demotes
 * and removes members, each after a question. The application hands over requests whose path is one of these, and sends what is
 * returned:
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
    private final String page;
    private final boolean readOnly;

    /** @param observer the one that {@code raft} was built with */
    public StatusPage(Raft<?, ?, ?> raft, MemberObserver observer) {
        this(raft, observer.history, false);
    }

    private StatusPage(Raft<?, ?, ?> raft, RecentHistory history, boolean readOnly) {
        this.raft = raft;
        this.history = history;
        this.readOnly = readOnly;
        try (InputStream in = StatusPage.class.getResourceAsStream("status-page.html")) {
            if (in == null) {
                throw new IllegalStateException("status-page.html is missing in the jar");
            }
            page = new String(in.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The same page without buttons. It refuses all actions with status 403. */
    public StatusPage readOnly() {
        return new StatusPage(raft, history, true);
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
        return path.equals(DATA)
                ? raft.reports()
                        .handle((reports, failure) -> failure == null
                                ? new Response(200, "application/json", json(reports))
                                : failed(failure))
                : CompletableFuture.completedFuture(text(404, "there is no " + path));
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

    // ---- the data

    private String json(List<MemberReport> reports) {
        StringBuilder json = new StringBuilder("{\"self\":").append(quoted(Long.toUnsignedString(raft.id())));
        json.append(",\"members\":[");
        String separator = "";
        for (MemberReport report : reports) {
            json.append(separator);
            append(report, json);
            separator = ",";
        }
        RecentHistory.Load load = history.load();
        return json.append("],\"problems\":")
                .append(MemberReport.problems(reports).stream()
                        .map(StatusPage::quoted)
                        .collect(Collectors.joining(",", "[", "]")))
                .append(",\"entriesPerSecond\":")
                .append(Arrays.toString(load.entries()))
                .append(",\"commitMicros\":")
                .append(Arrays.toString(load.commitMicros()))
                .append(",\"events\":")
                .append(history.events().stream()
                        .map(event -> "{\"time\":" + quoted(event.time().toString()) + ",\"text\":"
                                + quoted(event.text()) + "}")
                        .collect(Collectors.joining(",", "[", "]")))
                .append('}')
                .toString();
    }

    private static void append(MemberReport report, StringBuilder json) {
        json.append("{\"id\":")
                .append(quoted(Long.toUnsignedString(report.member().id())));
        json.append(",\"address\":").append(quoted(report.member().address()));
        json.append(",\"role\":").append(quoted(report.member().role().name().toLowerCase(Locale.ROOT)));
        json.append(",\"silence\":").append(quoted(report.silence()));
        json.append(",\"version\":").append(quoted(report.version()));
        json.append(",\"term\":").append(quoted(Long.toUnsignedString(report.term())));
        json.append(",\"leaderForSeconds\":").append(report.leaderFor().toSeconds());
        json.append(",\"commit\":").append(report.commit());
        json.append(",\"applied\":").append(report.applied());
        json.append(",\"last\":").append(report.lastIndex());
        json.append(",\"snapshot\":").append(report.snapshotIndex());
        json.append(",\"usableBytes\":").append(report.usableBytes()).append('}');
    }

    /** A text as a string of JSON (RFC 8259 §7). */
    private static String quoted(String text) {
        StringBuilder quoted = new StringBuilder("\"");
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (c == '"' || c == '\\') {
                quoted.append('\\').append(c);
            } else if (c < ' ' || Character.isSurrogate(c)) {
                quoted.append(String.format(Locale.ROOT, "\\u%04x", (int) c));
            } else {
                quoted.append(c);
            }
        }
        return quoted.append('"').toString();
    }
}
