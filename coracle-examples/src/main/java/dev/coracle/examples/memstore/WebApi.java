package dev.coracle.examples.memstore;

import dev.coracle.Consistency;
import dev.coracle.Member;
import dev.coracle.Raft;
import dev.coracle.RaftException;
import dev.coracle.RaftStatus;
import dev.coracle.metrics.MemberObserver;
import dev.coracle.metrics.MonitoringEndpoints;
import dev.coracle.metrics.OriginGuard;
import dev.coracle.metrics.RaftMetrics;
import dev.coracle.metrics.StatusPage;
import dev.coracle.node.transport.HostPort;
import dev.coracle.node.transport.OpenFiles;
import dev.coracle.raft.RoleName;
import io.javalin.Javalin;
import io.javalin.config.JavalinConfig;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import io.javalin.http.Handler;
import io.javalin.http.HandlerType;
import io.javalin.http.HttpResponseException;
import io.javalin.http.MethodNotAllowedResponse;
import io.javalin.http.NotFoundResponse;
import io.javalin.router.Endpoint;
import io.javalin.util.JavalinLogger;
import io.micrometer.core.instrument.Gauge;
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
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.StringJoiner;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.eclipse.jetty.ee10.servlet.ServletContextRequest;
import org.eclipse.jetty.http.HttpURI;
import org.eclipse.jetty.http.UriCompliance;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.NetworkConnectionLimit;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.handler.ErrorHandler;
import org.eclipse.jetty.server.handler.GracefulHandler;
import org.eclipse.jetty.util.thread.QueuedThreadPool;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The store over HTTP, as raftify's memstore has it; any member serves any request.
 *
 * <table>
 * <caption>Requests</caption>
 * <tr><th>request</th><th>answer</th></tr>
 * <tr><td>{@code PUT /store/{key}}</td><td>not in raftify: {@code OK} when the body is stored, as it is</td></tr>
 * <tr><td>{@code DELETE /store/{key}}</td><td>not in raftify: {@code OK} when there is no value any more</td></tr>
 * <tr><td>{@code GET /store}</td><td>not in raftify: the entries as JSON, ascending by key, 100 of them or {@code
 *     ?limit=N}; the answer's {@code next} is there if there are more, for {@code ?after=KEY}</td></tr>
 * <tr><td>{@code PUT /store/{key}/{value}}</td><td>{@code OK} when the value is stored; the value may be empty</td></tr>
 * <tr><td>{@code GET /store/{key}}</td><td>the value, linearizable, with an {@code ETag}; {@code ?consistency=lease} saves the round of
 *     messages and trusts the clocks, {@code ?consistency=stale} reads what this member has</td></tr>
 * <tr><td>{@code GET /}</td><td>a page about the cluster, as {@link StatusPage} says</td></tr>
 * <tr><td>{@code GET /leader}, {@code GET /leader_id}</td><td>the leader's id</td></tr>
 * <tr><td>{@code GET /peers}</td><td>the members, as raftify's JSON</td></tr>
 * <tr><td>{@code GET /debug}</td><td>this member's state, as raftify's JSON</td></tr>
 * <tr><td>{@code GET /digest}</td><td>not in raftify: the number of entries and the SHA-256 of what a snapshot of the
 *     state would hold, both of one moment, and an index that was applied before it; takes {@code consistency} as
 *     well</td></tr>
 * <tr><td>{@code GET /metrics}, {@code /health/live}, {@code /health/ready}</td><td>not in raftify: what {@link
 *     MonitoringEndpoints} says</td></tr>
 * <tr><td>{@code POST /log/{levels}}</td><td>not in raftify: {@code OK}, and what is logged is as {@code CORACLE_LOG=levels}
 *     says from now on</td></tr>
 * <tr><td>{@code POST /snapshot}, {@code /leave}, {@code /leave_joint}, {@code /transfer_leader/{id}}, {@code /campaign},
 *     {@code /demote/{term}/{leader_id}}</td><td>{@code OK}. A demotion makes this member give leadership up if it leads
 *     in that term; an election decides who leads next, so the id, a voter's or 0, decides nothing</td></tr>
 * </table>
 *
 * <p>{@code PUT} and {@code DELETE} take conditions: {@code If-Match} with the value's {@code ETag}, or {@code *} for any
 * value, and {@code If-None-Match: *} for none. If the condition does not hold, the answer is 412 and nothing is changed.
 *
 * <p>Keys, ids and terms are decimal u64. Values are UTF-8, escaped by percent signs where a URL needs it; a plus sign is
 * itself. U+0000 cannot be part of a URL. {@code HEAD} is answered as {@code GET}, without the body.
 *
 * <p>A query, fragment or body that a request does not read is ignored. It is refused only where it could be meant to change
 * what is destroyed: beside a value in the path, as the body of {@code DELETE}, and as the query of {@code /leave}. {@code
 * ?_=NUMBER} is ignored there, too.
 *
 * <p>A refusal has a text that says why: 400 for a request that breaks a rule; 403 for a change that the {@link
 * OriginGuard} refuses; 404 for a key without a value; 405 with the
 * methods that are served; 409 for what does not fit the member's state, also for a value when the state is at its limit;
 * 413 for a value above the limit; 503 when it cannot be served now or it is not known whether it was done, with the
 * leader's address on a second line where it is known.
 *
 * <p>Connections, requests under way, threads and the length of a URL are bounded. Beyond the bound of requests the answer
 * is 503; beyond that of connections the system's queue keeps them waiting.
 */
final class WebApi implements AutoCloseable {
    /** How long a URL and the headers may be, in bytes; a value takes three for each byte that is escaped. */
    static final int MAX_HEADER_BYTES = 64 << 10;

    private static final Logger LOGGER = LoggerFactory.getLogger(WebApi.class);
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(5);
    private static final int MAX_CONNECTIONS = 1_024;
    private static final int MAX_THREADS = 16;
    private static final int IDLE_THREAD_MILLIS = 60_000;

    private static final long STOP_MILLIS = 5_000;

    /** What clients append to get past caches. */
    private static final Pattern CACHE_BUSTER = Pattern.compile("_=[0-9]+");

    private static final String MAP_REQUESTS =
            "PUT /store/{key} with the value as the body, PUT /store/{key}/{value}, with a slash in"
                    + " the value as %2F; DELETE /store/{key};"
                    + " GET /store, /store/{key}, /digest; ";

    private static final String MEMBER_REQUESTS = "GET /leader, /peers, /debug, /metrics, /health/live, /health/ready;"
            + " POST /snapshot, /leave, /leave_joint, /campaign, /transfer_leader/{id},"
            + " /demote/{term}/{leader_id}, /log/{levels}";

    private final JvmGcMetrics garbageCollections = new JvmGcMetrics();
    private final Semaphore requests;
    private final Javalin javalin;
    private final WebSettings settings;
    private final boolean servesMap;
    private volatile @Nullable Raft<?, ?, ?> raft;
    private volatile @Nullable Raft<MapCommand, Boolean, ? extends MapMachine> map;
    private volatile @Nullable MonitoringEndpoints monitoring;
    private volatile @Nullable StatusPage statusPage;

    static {
        // It would print what it throws, with a stack trace. What happens in a request is logged below.
        JavalinLogger.enabled = false;
    }

    private WebApi(HostPort address, WebSettings settings, boolean servesMap) {
        this.servesMap = servesMap;
        this.settings = settings;
        requests = new Semaphore(settings.maxRequests());
        javalin = Javalin.create(this::configure);
        javalin.start(address.host(), address.port());
    }

    /**
     * Listens at {@code address}; everything but {@code /health/live} is answered with 503 until {@link #serve} is called.
     *
     * @throws IOException if it cannot listen there
     */
    static WebApi start(HostPort address, WebSettings settings) throws IOException {
        return start(address, settings, true);
    }

    /** The same with only the requests about the member itself, for one that has another state machine. */
    static WebApi startWithoutMap(HostPort address, WebSettings settings) throws IOException {
        return start(address, settings, false);
    }

    private static WebApi start(HostPort address, WebSettings settings, boolean servesMap) throws IOException {
        try {
            return new WebApi(address, settings, servesMap);
        } catch (RuntimeException e) {
            // Javalin wraps what the bind threw, more than once, and is stopped already.
            throw new IOException(address + ": " + root(e).getMessage(), e);
        }
    }

    WebSettings settings() {
        return settings;
    }

    /** The port that is listened on. */
    int port() {
        return javalin.port();
    }

    /**
     * From now on, requests are for {@code member}.
     *
     * @param store its state machine
     * @param observer the one that it was built with
     */
    void serve(Raft<MapCommand, Boolean, ? extends MapMachine> member, MapMachine store, MemberObserver observer) {
        map = member;
        serveMember(member, observer, registry -> {
            if (store instanceof HashStore heap) {
                Gauge.builder("memstore_state_bytes", heap, state -> state.pin().heapBytes())
                        .description("About how much memory the entries take; --max-state-bytes limits it")
                        .register(registry);
            }
        });
    }

    /** The same for a member with any state machine, whose metrics {@code stateMeters} has. */
    void serveMember(Raft<?, ?, ?> member, MemberObserver observer, MeterBinder stateMeters) {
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
        monitoring = new MonitoringEndpoints(member, registry::scrape);
        statusPage = new StatusPage(member, observer);
        raft = member;
    }

    /** Stops listening, and waits a little for the requests that are under way. */
    @Override
    public void close() {
        garbageCollections.close();
        try {
            javalin.stop();
        } catch (RuntimeException e) {
            // No reason to fail: the member is down by now, and whoever still waits learns nothing more.
            LOGGER.warn("Some requests were cut off: {}", root(e).toString());
        }
    }

    private void configure(JavalinConfig config) {
        config.startup.showJavalinBanner = false;
        config.startup.showOldJavalinVersionWarning = false;
        config.startup.startupWatcherEnabled = false;
        config.http.maxRequestSize = (long) settings.maxValueBytes();
        config.http.prefer405over404 = true;
        config.router.ignoreTrailingSlashes = false;
        config.router.javaLangErrorHandler((response, error) -> {
            response.setStatus(500);
            LOGGER.error("A request failed", error);
        });
        // Its queue is bounded by the number of connections: each has at most one job in it.
        QueuedThreadPool threads = new QueuedThreadPool(MAX_THREADS, MAX_THREADS / 4, IDLE_THREAD_MILLIS);
        threads.setName("web");
        config.jetty.threadPool = threads;
        config.jetty.modifyHttpConfiguration(WebApi::configureHttp);
        config.jetty.modifyServer(WebApi::configureServer);
        routes(config.routes);
    }

    private static void configureHttp(HttpConfiguration http) {
        http.setRequestHeaderSize(MAX_HEADER_BYTES);
        http.setSendServerVersion(false);
        // Any text is a value, "..", "%2F" and ";" too. What Jetty guards against is confusion about which file or
        // which context is meant: there are none here, and routes are matched on the path as it was sent.
        http.setUriCompliance(UriCompliance.UNSAFE);
    }

    private static void configureServer(Server server) {
        // The members' port takes up to half of the file descriptors, and the log needs some.
        int maxConnections = Math.min(MAX_CONNECTIONS, OpenFiles.free() / 4);
        server.addBean(new NetworkConnectionLimit(maxConnections, server));
        ErrorHandler errors = new BadMessages();
        errors.setShowStacks(false);
        errors.setShowCauses(false);
        errors.setDefaultResponseMimeType("text/plain");
        server.setErrorHandler(errors);
        server.insertHandler(new GracefulHandler());
        server.setStopTimeout(STOP_MILLIS);
    }

    private void routes(RoutesConfig routes) {
        routes.beforeMatched(WebApi::refuseOtherSites);
        routes.beforeMatched(WebApi::refuseMisleadingParts);
        if (servesMap) {
            new StoreRoutes(this).addTo(routes);
            answerReads(routes, "/digest", this::digest);
        }
        String served = "The requests are " + (servesMap ? MAP_REQUESTS : "") + MEMBER_REQUESTS;
        answerReads(routes, "/leader", this::leader);
        answerReads(routes, "/leader_id", this::leader);
        answerReads(routes, "/peers", context -> HttpText.json(context, peers()));
        answerReads(
                routes,
                "/debug",
                context -> HttpText.json(context, raft().status().toJson()));
        answerReads(routes, StatusPage.PAGE, this::show);
        answerReads(routes, StatusPage.DATA, this::show);
        routes.post("/cluster/{id}/{action}", this::show);
        MonitoringEndpoints.PATHS.forEach(path -> answerReads(routes, path, this::monitor));
        routes.post("/snapshot", context -> whenDone(context, () -> raft().snapshot()));
        routes.post("/leave", context -> whenDone(context, () -> raft().leave()));
        routes.post("/leave_joint", context -> whenDone(context, () -> raft().leaveJoint()));
        routes.post("/transfer_leader/{id}", this::transferLeader);
        routes.post("/campaign", this::campaign);
        routes.post("/demote/{term}/{leader_id}", this::demote);
        routes.post("/log/{levels}", this::setLogLevels);
        routes.exception(RaftException.class, (failure, context) -> refuse(context, failure));
        routes.exception(
                NotFoundResponse.class,
                (refusal, context) -> HttpText.plain(
                        context.status(404),
                        "there is no " + context.method() + " " + HttpText.abbreviated(context.path()) + ". "
                                + served));
        routes.exception(MethodNotAllowedResponse.class, (refusal, context) -> {
            String allowed = String.join(", ", refusal.getDetails().values());
            HttpText.plain(
                    context.status(405).header("Allow", allowed),
                    context.path() + " takes " + allowed + ", not " + context.method() + ". " + served);
        });
        routes.exception(
                HttpResponseException.class,
                (refusal, context) ->
                        HttpText.plain(context.status(refusal.getStatus()), String.valueOf(refusal.getMessage())));
        routes.exception(Exception.class, (failure, context) -> {
            LOGGER.error("{} {} failed", context.method(), context.path(), failure);
            HttpText.plain(context.status(500), "it failed unexpectedly; the log says how");
        });
    }

    /** Serves GET, and HEAD with the same status. */
    static void answerReads(RoutesConfig routes, String path, Handler handler) {
        routes.get(path, handler);
        routes.head(path, handler);
    }

    private static void refuseOtherSites(Context context) {
        OriginGuard.refusal(context.req().getMethod(), context::header).ifPresent(refusal -> {
            throw new HttpResponseException(403, refusal);
        });
    }

    /**
     * Refuses a part that the route would ignore, where that could destroy something: it may belong to the value of a write, or
     * name another member than the one that would leave.
     */
    private static void refuseMisleadingParts(Context context) {
        HttpURI uri =
                ServletContextRequest.getServletContextRequest(context.req()).getHttpURI();
        String query = uri.getQuery();
        String fragment = uri.getFragment();
        boolean valueInPath =
                context.method().equals(HandlerType.PUT) && !route(context).equals(StoreRoutes.KEY);
        // A value may end with a question mark; anywhere else a query without text says nothing.
        if (query != null
                && !CACHE_BUSTER.matcher(query).matches()
                && (valueInPath || (route(context).equals("/leave") && !query.isEmpty()))) {
            throw unread(
                    context,
                    "query: \"" + HttpText.abbreviated("?" + query) + '"',
                    valueInPath ? "; in a value, ? is %3F" : "");
        }
        if (valueInPath && fragment != null) {
            throw unread(
                    context, "fragment: \"" + HttpText.abbreviated("#" + fragment) + '"', "; in a value, # is %23");
        }
        // Of a body in chunks the length is not known yet.
        if ((valueInPath || context.method().equals(HandlerType.DELETE))
                && (context.req().getContentLengthLong() > 0 || context.header("Transfer-Encoding") != null)) {
            throw unread(context, "body: it", valueInPath ? "; the value is the end of the path" : "");
        }
    }

    private static HttpResponseException unread(Context context, String part, String hint) {
        return new HttpResponseException(
                400, part + " is not read by " + context.method() + " " + route(context) + hint);
    }

    private static String route(Context context) {
        Endpoint endpoint = context.endpoints().matchedHttpEndpoint();
        return endpoint == null ? context.path() : endpoint.path;
    }

    private void leader(Context context) {
        Member leader = raft().leader()
                .orElseThrow(() -> new HttpResponseException(503, "no leader is known; ask again in a moment"));
        HttpText.plain(context, Long.toUnsignedString(leader.id()));
    }

    private String peers() {
        StringJoiner peers = new StringJoiner(",", "{", "}");
        for (Member member : raft().members()) {
            String role = member.role().name();
            peers.add("\"" + Long.toUnsignedString(member.id()) + "\":{\"addr\":\"" + member.address()
                    + "\",\"initial_role\":\"" + role.charAt(0)
                    + role.substring(1).toLowerCase(Locale.ROOT)
                    + "\",\"client_tls_config\":null}");
        }
        return peers.toString();
    }

    private void digest(Context context) {
        long applied = raft().status().applied();
        read(context, MapMachine::snapshot, snapshot -> {
            MapDigest digest = MapDigest.of(snapshot);
            HttpText.json(
                    context,
                    "{\"applied\":" + applied + ",\"entries\":" + digest.entries() + ",\"sha256\":\"" + digest.sha256()
                            + "\"}");
        });
    }

    private void monitor(Context context) {
        MonitoringEndpoints endpoints = monitoring;
        if (endpoints == null) {
            // A start may wait long for a cluster. Whoever ends processes that do not live must not end it.
            boolean asksForLife = context.path().equals(MonitoringEndpoints.LIVE);
            HttpText.plain(context.status(asksForLife ? 200 : 503), "this member is still starting");
            return;
        }
        respond(context, endpoints.get(context.path()));
    }

    private void show(Context context) {
        StatusPage page = statusPage;
        if (page == null) {
            throw new HttpResponseException(503, "this member is still starting; ask again in a moment");
        }
        answer(
                context,
                () -> page.answer(context.req().getMethod(), context.path(), context::header),
                response -> respond(context, response));
    }

    private static void respond(Context context, MonitoringEndpoints.Response response) {
        context.status(response.status()).contentType(response.contentType()).result(response.body());
    }

    private void transferLeader(Context context) {
        long id = HttpText.u64("id", context, 2);
        requireVoter("id", id);
        whenDone(context, () -> raft().transferLeadership(id));
    }

    private void requireVoter(String field, long id) {
        if (!isVoter(id)) {
            throw new HttpResponseException(
                    400, field + ": " + Long.toUnsignedString(id) + " is no voter of this cluster");
        }
    }

    private boolean isVoter(long id) {
        return raft().members().stream().anyMatch(member -> member.id() == id && member.role() != Member.Role.LEARNER);
    }

    private void campaign(Context context) {
        if (!isVoter(raft().id())) {
            throw new HttpResponseException(409, "this member is no voter, only voters can lead");
        }
        raft().campaign();
        // The member answers in order: by now it has asked for votes, or it does not.
        RaftStatus status = raft().status();
        if (status.role() == RoleName.FOLLOWER) {
            String id = Long.toUnsignedString(raft().id());
            throw new HttpResponseException(
                    409,
                    status.leader() == 0
                            ? "this member does not ask for votes yet: it has just started, or heard from a leader; ask"
                                    + " again in a moment"
                            : Long.toUnsignedString(status.leader()) + " leads; POST /transfer_leader/" + id
                                    + " makes this member lead instead");
        }
        HttpText.plain(context, "OK");
    }

    private void setLogLevels(Context context) {
        try {
            settings.logLevels().accept(HttpText.segment("levels", context, 2));
        } catch (IllegalArgumentException e) {
            throw new HttpResponseException(400, String.valueOf(e.getMessage()));
        }
        HttpText.plain(context, "OK");
    }

    private void demote(Context context) {
        long term = HttpText.u64("term", context, 2);
        long next = HttpText.u64("leader_id", context, 3);
        if (next != 0) {
            requireVoter("leader_id", next);
        }
        whenDone(context, () -> raft().stepDown(term));
    }

    /** Reads the state as the query {@code consistency} asks for. */
    <T> void read(Context context, Function<MapMachine, T> query, Consumer<T> onDone) {
        read(context, consistency(Objects.requireNonNullElse(context.queryString(), "")), query, onDone);
    }

    /** Reads the state. */
    <T> void read(Context context, Consistency consistency, Function<MapMachine, T> query, Consumer<T> onDone) {
        answer(context, () -> map().read(consistency, query, READ_TIMEOUT), onDone);
    }

    /** What a part of a query asks for; linearizable if it is empty. */
    static Consistency consistency(String asked) {
        return switch (asked) {
            case "", "consistency=linearizable" -> Consistency.LINEARIZABLE;
            case "consistency=lease" -> Consistency.LEASE;
            case "consistency=stale" -> Consistency.STALE;
            default ->
                throw new HttpResponseException(
                        400,
                        "query: \"" + HttpText.abbreviated(asked)
                                + "\" must be consistency=linearizable, consistency=lease or consistency=stale");
        };
    }

    private void whenDone(Context context, Supplier<? extends CompletableFuture<?>> request) {
        answer(context, request, ignored -> HttpText.plain(context, "OK"));
    }

    /** Makes a request, unless too many are under way, and holds no thread until it is done. */
    <T> void answer(
            Context context, Supplier<? extends CompletableFuture<? extends T>> request, Consumer<? super T> onDone) {
        if (!requests.tryAcquire()) {
            throw new HttpResponseException(503, "too many requests are under way; ask again in a moment");
        }
        CompletableFuture<? extends T> future;
        try {
            future = request.get();
        } catch (RuntimeException | Error e) {
            requests.release();
            throw e;
        }
        context.future(() ->
                future.whenComplete((value, failure) -> requests.release()).thenAccept(onDone));
    }

    /** The member with the map, once it has started. */
    Raft<MapCommand, Boolean, ? extends MapMachine> map() {
        return started(map);
    }

    private Raft<?, ?, ?> raft() {
        return started(raft);
    }

    private static <T> T started(@Nullable T member) {
        if (member == null) {
            throw new HttpResponseException(503, "this member is still starting; ask again in a moment");
        }
        return member;
    }

    private static void refuse(Context context, RaftException failure) {
        int status = switch (failure.kind()) {
            case REFUSED, SESSION_EXPIRED, RESULT_GONE -> 409;
            case TOO_LARGE -> 413;
            case APPLICATION -> 500;
            case NO_LEADER, OVERLOADED, NO_SPACE, TRANSFERRING, LOST, UNKNOWN, TIMED_OUT, STOPPED -> 503;
        };
        String certainty = switch (failure.certainty()) {
            case NOT_DONE -> "";
            case RETRY -> " (certainly not done: it may be tried again)";
            case UNKNOWN -> " (it is not known whether it was done)";
        };
        String leader = failure.leader()
                .map(member -> "\nleader: " + member.address() + ", id " + Long.toUnsignedString(member.id()))
                .orElse("");
        HttpText.plain(context.status(status), failure.getMessage() + certainty + leader);
    }

    /** Answers what is refused before there is a request, in a line as all else. */
    private static final class BadMessages extends ErrorHandler {
        @Override
        protected void writeErrorPlain(
                Request request, PrintWriter out, int code, @Nullable String message, @Nullable Throwable cause) {
            boolean tooLong = code == 414 || code == 431;
            out.print(
                    tooLong
                            ? "the URL and the headers must have at most " + MAX_HEADER_BYTES + " bytes"
                            : "malformed request: " + message);
        }
    }

    private static Throwable root(Throwable failure) {
        Throwable root = failure;
        while (root.getCause() != null) {
            root = root.getCause();
        }
        return root;
    }
}
