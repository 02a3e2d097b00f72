package dev.coracle;

import dev.coracle.effects.Once;
import dev.coracle.internal.foundation.application.ExceptionCatchingRequestObserver;
import dev.coracle.internal.foundation.base.AddressValidator;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.extension.DecidingStateMachine;
import dev.coracle.internal.foundation.records.ClientSchema;
import dev.coracle.internal.foundation.records.SchemaChanges;
import dev.coracle.internal.foundation.settings.CommandAppendPreconditions;
import dev.coracle.internal.foundation.settings.CompatibilityVersion;
import dev.coracle.internal.foundation.settings.GroupTypeSettings;
import dev.coracle.internal.foundation.settings.MemberConfiguration;
import dev.coracle.internal.foundation.settings.OverriddenBuilderSettingsTracker;
import dev.coracle.internal.foundation.settings.PendingBytesDefault;
import dev.coracle.internal.foundation.settings.UnusedSettingsDetector;
import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.management.client.ClientRequestRouteProvider;
import dev.coracle.internal.management.client.ClientRouting;
import dev.coracle.internal.management.client.MemberAdminClient;
import dev.coracle.internal.management.client.NullableResultCodec;
import dev.coracle.internal.requests.command.ClientEnvironment;
import dev.coracle.internal.requests.command.CommandSender;
import dev.coracle.internal.requests.command.SessionSequenceWindow;
import dev.coracle.internal.requests.retry.InlineDecoding;
import dev.coracle.internal.requests.retry.PendingRequestTracker;
import dev.coracle.internal.requests.retry.RequestTraceFactory;
import dev.coracle.internal.requests.route.LeaderAttributesTask;
import dev.coracle.internal.requests.rpc.ClusterIdentity;
import dev.coracle.internal.requests.version.CommandVersionGate;
import dev.coracle.internal.state.machine.CoracleLogFormat;
import dev.coracle.node.transport.ByteBudget;
import dev.coracle.transport.tcp.TlsCredentials;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * A client that proposes commands and sends queries to a cluster from a process that is not a member. Given the address
 * of any reachable member, it finds the leader and follows leader changes. Requests have the same retries and
 * exceptions as those of {@link Raft}. This class is thread-safe.
 *
 * <pre>{@code
 * try (RaftClient<String, Long> client = RaftClient.builder(Codec.utf8(), Codec.int64())
 *         .addresses("10.0.0.1:60061", "10.0.0.2:60061")
 *         .tlsFile(Path.of("cluster.pem"))
 *         .open()) {
 *     long line = client.propose("hello").join();
 * }
 * }</pre>
 *
 * <p>A client stays bound to the first cluster in which it finds a leader. There is one exception, for disaster
 * recovery. If no known member responds, the client may switch to another cluster at one of its addresses, and logs a
 * warning. That cluster must have the same name, and must have been restored or recovered more recently.
 *
 * <p>Remote clients are not supported by clusters that use the raft-rs wire protocol, or by members whose Coracle
 * version predates this class.
 *
 * @param <C> the type of the commands
 * @param <R> the type of the results
 */
public final class RaftClient<C, R extends @Nullable Object> implements Proposer<C, R>, AutoCloseable {
    /** A builder for a {@link RaftClient}. Only the addresses are required. */
    public static final class Builder<C, R extends @Nullable Object> {
        private final Codec<C> commands;
        private final Codec<R> results;
        private final List<String> addresses = new ArrayList<>();
        private String clusterName = "";
        private ClusterKind kind = ClusterKind.APPLICATION;
        private @Nullable TlsCredentials credentials;
        private @Nullable Executor callbackExecutor;
        private @Nullable RequestObserver requestObserver;
        private Duration requestTimeout = Duration.ofSeconds(5);
        private boolean repeatLostQueries = true;
        private int maxEntryBytes = 1 << 20;

        /** The limit that the application has set, or 0. */
        private long maxPendingBytes;

        private Consumer<? super C> commandCheck = command -> {};
        private ToIntFunction<? super C> commandVersion = command -> 0;
        private Set<String> acceptedShapes = Set.of();
        private OverriddenBuilderSettingsTracker storeOverrides = OverriddenBuilderSettingsTracker.NONE;

        private Builder(Codec<C> commands, Codec<R> results) {
            this.commands = Objects.requireNonNull(commands, "commands");
            this.results = Objects.requireNonNull(results, "results");
        }

        /**
         * Adds the {@code host:port} addresses of cluster members. One reachable member is enough, because the client
         * discovers the others from it.
         *
         * @throws IllegalArgumentException if an address is invalid
         */
        public Builder<C, R> addresses(String... values) {
            return addresses(List.of(values));
        }

        /**
         * Adds a list of {@code host:port} addresses of cluster members. One reachable member is enough, because the
         * client discovers the others from it.
         *
         * @throws IllegalArgumentException if an address is invalid
         */
        public Builder<C, R> addresses(List<String> values) {
            values.forEach(value -> AddressValidator.require("addresses", value, 1));
            addresses.addAll(values);
            return this;
        }

        /**
         * Restricts the client to a cluster with the given {@link RaftBuilder#clusterName}. By default, the client uses
         * the first cluster that has a leader.
         *
         * @throws IllegalArgumentException if the name is blank
         */
        public Builder<C, R> clusterName(String value) {
            clusterName = ClusterIdentity.requireName(value);
            return this;
        }

        /**
         * Restricts the client to a cluster that runs the given {@linkplain RaftBuilder#kind kind of application}. The
         * default matches any application except Coracle's key-value store.
         */
        public Builder<C, R> kind(ClusterKind value) {
            kind = Objects.requireNonNull(value, "kind");
            storeOverrides = storeOverrides.with("kind");
            return this;
        }

        /**
         * Sets the TLS credentials for connections to the members. They are required if the members use
         * {@link RaftBuilder#tls}.
         */
        public Builder<C, R> tls(TlsCredentials value) {
            credentials = Objects.requireNonNull(value, "tls");
            return this;
        }

        /**
         * Enables mutual TLS with the file that all members and clients share, as written by {@code coracle tls init}. The
         * file is reloaded when it changes.
         *
         * @throws IllegalArgumentException if the file cannot be loaded
         */
        public Builder<C, R> tlsFile(Path file) {
            return tls(TlsFiles.shared(file).channel());
        }

        /** Sets the timeout for requests that do not specify their own. Must be positive. The default is 5 seconds. */
        public Builder<C, R> requestTimeout(Duration value) {
            require(value.compareTo(Duration.ZERO) > 0, "requestTimeout", value, "must be greater than 0");
            requestTimeout = value;
            return this;
        }

        Duration requestTimeout() {
            return requestTimeout;
        }

        /**
         * Sets whether a query is retried on the next leader if the first leader crashes or becomes unresponsive before
         * it replies. The default is true, so that a leader crash does not fail queries.
         *
         * <p>Disable this if a query can crash a member's process, for example in native code or with
         * {@code -XX:+ExitOnOutOfMemoryError}, because the retry would crash a second member. All queries that are in
         * flight during a crash then fail as {@code UNKNOWN}.
         */
        public Builder<C, R> repeatLostQueries(boolean value) {
            repeatLostQueries = value;
            return this;
        }

        /**
         * Sets the executor that runs the callbacks of returned futures. By default, callbacks run on Coracle's own
         * threads.
         *
         * @see RaftBuilder#callbackExecutor
         */
        public Builder<C, R> callbackExecutor(Executor value) {
            callbackExecutor = Objects.requireNonNull(value, "callbackExecutor");
            storeOverrides = storeOverrides.with("callbackExecutor");
            return this;
        }

        /**
         * Sets an observer that is notified of each command and query, for example for tracing. By default there is
         * none.
         */
        public Builder<C, R> requestObserver(RequestObserver value) {
            requestObserver = new ExceptionCatchingRequestObserver(value);
            return this;
        }

        Optional<RequestObserver> requestObserver() {
            return Optional.ofNullable(requestObserver);
        }

        /**
         * Sets the maximum size of an encoded command in bytes, which should match the members'
         * {@link RaftBuilder#maxEntryBytes}. Must be positive. The default is 1 MiB.
         */
        public Builder<C, R> maxEntryBytes(int value) {
            require(value > 0, "maxEntryBytes", value, "must be greater than 0");
            maxEntryBytes = value;
            storeOverrides = storeOverrides.with("maxEntryBytes");
            return this;
        }

        /**
         * Sets the maximum total size of this client's in-flight requests, in bytes. Further requests fail as
         * {@code OVERLOADED}. The default is an eighth of the heap and at most 64 MiB, but enough for two commands of
         * {@link #maxEntryBytes}.
         *
         * @see RaftBuilder#maxPendingBytes
         */
        public Builder<C, R> maxPendingBytes(long value) {
            require(value > 0, "maxPendingBytes", value, "must be greater than 0");
            maxPendingBytes = value;
            return this;
        }

        /**
         * Sets a validation that rejects commands in the client before they are sent, like
         * {@link RaftBuilder#commandCheck}. The leader still runs its own check.
         */
        public Builder<C, R> commandCheck(Consumer<? super C> value) {
            commandCheck = Objects.requireNonNull(value, "commandCheck");
            return this;
        }

        /**
         * Sets a function that returns the minimum application version needed to apply a command, like
         * {@link RaftBuilder#commandVersion}. Set it if this client may run a newer application version than the
         * leader, because an older leader cannot tell which version a new command needs.
         */
        public Builder<C, R> commandVersion(ToIntFunction<? super C> value) {
            commandVersion = Objects.requireNonNull(value, "commandVersion");
            return this;
        }

        /**
         * Allows requests although this client's {@link Codec#records records} differ incompatibly from the leader's,
         * as after a field was renamed. <b>This converts no data.</b> A client needs no setting for a rename that the
         * leader has accepted.
         *
         * @param shapeId the ID from the error message, or several IDs separated by commas
         * @throws IllegalArgumentException if the value is not such an ID
         * @see RaftBuilder#acceptCodecShape
         */
        public Builder<C, R> acceptCodecShape(String shapeId) {
            acceptedShapes = SchemaChanges.parseIds(Objects.requireNonNull(shapeId, "shapeId"));
            return this;
        }

        private static void require(boolean holds, String setting, Object value, String rule) {
            if (!holds) {
                throw new IllegalArgumentException(setting + ": " + value + " " + rule);
            }
        }

        /**
         * Creates the client. It does not contact any member until the first request.
         *
         * @throws IllegalArgumentException if no address was set
         */
        public RaftClient<C, R> open() {
            return open(World.real());
        }

        RaftClient<C, R> open(World world) {
            return open(world, ClientRouting.SINGLE_GROUP);
        }

        RaftClient<C, R> open(World world, ClientRouting routing) {
            require(!addresses.isEmpty(), "addresses", "none", "must be given: set the address of at least one member");
            if (kind.equals(ClusterKind.STORE)) {
                UnusedSettingsDetector.log(storeOverrides.warnings());
            }
            return new RaftClient<>(this, world, routing);
        }
    }

    private final CommandSender<C, R> commands;
    private final Supplier<CompletableFuture<?>> administratorCheck;
    private final Supplier<List<Member>> members;
    private final Function<Member, CompletableFuture<Map<String, String>>> attributes;
    private final Runnable onClose;
    private final Consistency consistency;

    /**
     * Creates a client for one group that runs on hosts. The client is closed together with the {@link RaftHost} or
     * {@link HostClient} that created it.
     */
    RaftClient(
            GroupTypeSettings<C, R, ?> type,
            PendingRequestTracker requests,
            CommandVersionGate gate,
            Supplier<Long> nonces,
            Supplier<CompletableFuture<?>> administratorCheck,
            Supplier<List<Member>> members,
            Function<Member, CompletableFuture<Map<String, String>>> attributes) {
        MemberConfiguration<C, R, ?> settings = type.template();
        this.commands = new CommandSender<>(
                new CommandSender.Options<>(
                        settings.commands,
                        settings.results,
                        settings.commandCheck,
                        settings::neededBy,
                        CoracleLogFormat.INSTANCE,
                        nonces,
                        settings.maxEntryBytes,
                        setting -> setting),
                requests,
                gate);
        this.administratorCheck = administratorCheck;
        this.members = members;
        // The leader that a RaftException names may have a replica's ID.
        this.attributes = member -> attributes.apply(Member.voter(MemberIds.hostOf(member.id()), member.address()));
        this.onClose = () -> {};
        consistency = Consistency.LINEARIZABLE;
    }

    private RaftClient(RaftClient<C, R> client, Consistency consistency) {
        commands = client.commands;
        administratorCheck = client.administratorCheck;
        members = client.members;
        attributes = client.attributes;
        onClose = client.onClose;
        this.consistency = consistency;
    }

    private RaftClient(Builder<C, R> builder, World world, ClientRouting routing) {
        Caller caller =
                routing.openCaller(kind -> world.networks().caller(builder.credentials, kind), builder.kind.toString());
        caller.completeInline(InlineDecoding.maxBytes(builder.results));
        World.Worker worker = world.threads().worker("coracle-client");
        ClientRequestRouteProvider origin = new ClientRequestRouteProvider(
                new ClientRequestRouteProvider.Options(
                        builder.addresses, builder.clusterName, builder.repeatLostQueries, builder.callbackExecutor),
                world,
                caller,
                worker,
                ClientSchema.of(builder.commands, builder.results, builder.acceptedShapes),
                routing);
        MemberAdminClient operatorCalls =
                new MemberAdminClient(origin.cluster(), caller, worker, origin, builder.requestTimeout);
        administratorCheck = operatorCalls::checkAdministrator;
        members = () -> origin.members().members();
        attributes = operatorCalls::attributes;
        consistency = Consistency.LINEARIZABLE;
        onClose = () -> {
            operatorCalls.close();
            origin.close();
        };
        Codec<C> codec = builder.commands;
        ToIntFunction<? super C> commandVersion = builder.commandVersion;
        commands = new CommandSender<>(
                new CommandSender.Options<>(
                        codec,
                        NullableResultCodec.around(builder.results, origin.cluster()),
                        builder.commandCheck,
                        command -> CommandAppendPreconditions.of(
                                CompatibilityVersion.needed(command, codec, 0, commandVersion.applyAsInt(command)),
                                true),
                        CoracleLogFormat.INSTANCE,
                        world.random()::nextLong,
                        builder.maxEntryBytes,
                        setting -> setting),
                new PendingRequestTracker(
                        origin,
                        builder.maxPendingBytes > 0
                                ? builder.maxPendingBytes
                                : PendingBytesDefault.of(world.threads().heap(), builder.maxEntryBytes),
                        ByteBudget.Share.UNLIMITED,
                        builder.requestTimeout,
                        new RequestTraceFactory(builder.requestObserver, "")),
                CommandVersionGate.ofClient(origin.route(), origin.cluster()::id));
    }

    /**
     * Returns a builder for a client. The codecs must match those of the cluster's members. Before its first request to a leader, the client compares the schemas of its {@link Codec#records records} with the leader's. After a mismatch, requests fail as {@code REFUSED}.
     *
     * <p>The members may wrap their result codec in {@link Codec#nullable}, as the Spring Boot starter does by default.
     * The client detects this and unwraps the results automatically, provided that its own result codec is a built-in
     * codec of {@link Codec}, or a {@link Codec.Plain} such as {@code JacksonCodec}. Any other codec, including one
     * from {@link Codec#of}, receives the wrapped bytes.
     */
    public static <C, R extends @Nullable Object> Builder<C, R> builder(Codec<C> commands, Codec<R> results) {
        return new Builder<>(commands, results);
    }

    @Override
    public CompletableFuture<R> propose(C command) {
        return commands.propose(command, commands.timeout());
    }

    @Override
    public CompletableFuture<R> propose(C command, Duration timeout) {
        return commands.propose(command, timeout);
    }

    @Override
    public CompletableFuture<R> propose(C command, Once once) {
        return propose(command, once, commands.timeout());
    }

    @Override
    public CompletableFuture<R> propose(C command, Once once, Duration timeout) {
        return commands.propose(command, once, timeout);
    }

    /**
     * Returns a view of this client whose {@linkplain #query queries} and {@linkplain #poll polls} have the given
     * consistency. Commands are not affected. The view is cheap, and closing either client closes both.
     *
     * <p>A {@link Consistency#STALE} query runs on any member, even without a majority. It may miss this client's own
     * commands, and may see an older state than an earlier query. Once it may have started, it is not retried, so it fails
     * if that member fails. If no member can serve it, it runs as a linearizable query.
     */
    public RaftClient<C, R> withConsistency(Consistency consistency) {
        return new RaftClient<>(this, Objects.requireNonNull(consistency, "consistency"));
    }

    /**
     * Runs a query on the cluster's {@link QueryableStateMachine}, waiting for up to {@link Builder#requestTimeout}. By
     * default, the query sees every command that was acknowledged before the call; see {@link #withConsistency}.
     *
     * @return a future that completes with the state machine's response, or fails with a {@link RaftException}
     */
    public CompletableFuture<R> query(C question) {
        return query(question, commands.timeout());
    }

    /**
     * Runs a query on the cluster's {@link QueryableStateMachine}, using the given timeout.
     *
     * @param timeout the maximum time to wait, greater than 0
     * @return a future that completes with the state machine's response, or fails with a {@link RaftException}
     */
    public CompletableFuture<R> query(C question, Duration timeout) {
        return commands.query(question, consistency, timeout, false);
    }

    /**
     * Runs a long-polling query, whose response the state machine may delay; see
     * {@link QueryableStateMachine#queryAsync}. Unlike with {@link #query}, a slow response does not make the client
     * look for another leader.
     *
     * @param timeout the maximum time to wait, greater than 0
     * @return a future that completes with the state machine's response, or fails with a {@link RaftException}
     */
    public CompletableFuture<R> poll(C question, Duration timeout) {
        return commands.query(question, consistency, timeout, true);
    }

    ClientEnvironment environment() {
        return commands.environment();
    }

    <T extends @Nullable Object> CompletableFuture<T> call(
            C request, DecidingStateMachine.Mode mode, @Nullable Duration timeout, Function<R, T> reader) {
        return commands.call(request, mode, timeout == null ? commands.timeout() : timeout, reader);
    }

    /**
     * Opens a client session, in which each command is applied exactly once, however often it is retried.
     *
     * @return a future that completes with the session
     * @see Raft#openSession
     */
    public CompletableFuture<ClientSession<C, R>> openSession() {
        return commands.openSession(window -> new ClientSession<>(commands, window));
    }

    /**
     * Resumes a client session that any member or client opened earlier, as described for {@link Raft#session}.
     *
     * @throws IllegalArgumentException if {@code nextSequence} is not positive
     */
    public ClientSession<C, R> session(SessionId id, long nextSequence) {
        return new ClientSession<>(commands, SessionSequenceWindow.resumed(id, nextSequence));
    }

    /**
     * Asks a member whether this client is authorized to administer the cluster. If the members use
     * {@link RaftBuilder#certificateRoles}, the client's certificate must have the administrator or member role.
     * Otherwise, every client is authorized.
     *
     * @return a future that completes normally if the client is authorized, and fails with a {@link RaftException} of
     *     kind {@code REFUSED} if it is not. The future also fails if no member responds
     */
    public CompletableFuture<?> checkAdministrator() {
        return administratorCheck.get();
    }

    /** Returns the cluster's members as last reported to this client, or an empty list before the first response. */
    public List<Member> members() {
        return members.get();
    }

    /**
     * Asks one of the {@link #members} for the {@linkplain RaftBuilder#attribute attributes} that it publishes.
     *
     * @return a future that completes with the attributes, which are empty if the member runs an older release of
     *     Coracle. It fails with an {@link IOException} if the member does not respond within the request timeout
     */
    public CompletableFuture<Map<String, String>> attributes(Member member) {
        return attributes.apply(Objects.requireNonNull(member, "member"));
    }

    /**
     * Finds the leader, and asks it for the {@linkplain RaftBuilder#attribute attributes} that it publishes. The client
     * must be able to reach the leader directly. Another member may have been elected by the time the result is used.
     *
     * @return a future that completes with the attributes, which are empty if the leader runs an older release of
     *     Coracle, or fails with a {@link RaftException}
     */
    public CompletableFuture<Map<String, String>> leaderAttributes() {
        return commands.read(new LeaderAttributesTask());
    }

    /**
     * Closes this client. Requests that are in flight may or may not take effect. This method has no effect on the
     * client of a hosted group, which is closed together with its {@link RaftHost} or {@link HostClient}.
     */
    @Override
    public void close() {
        onClose.run();
    }
}
