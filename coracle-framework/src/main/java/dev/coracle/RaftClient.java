package dev.coracle;

import dev.coracle.effects.DecidingStateMachine;
import dev.coracle.effects.Once;
import dev.coracle.internal.application.GuardedRequestObserver;
import dev.coracle.internal.base.HostAndPort;
import dev.coracle.internal.client.ClientOrigin;
import dev.coracle.internal.client.OperatorCalls;
import dev.coracle.internal.client.ResultUnwrapper;
import dev.coracle.internal.client.StoreCaller;
import dev.coracle.internal.command.CommandSender;
import dev.coracle.internal.command.SessionWindow;
import dev.coracle.internal.request.PendingRequests;
import dev.coracle.internal.request.RequestTraces;
import dev.coracle.internal.rpc.ClusterIdentity;
import dev.coracle.internal.settings.Needs;
import dev.coracle.internal.settings.Settings;
import dev.coracle.internal.settings.StoreOverrides;
import dev.coracle.internal.settings.TypeSettings;
import dev.coracle.internal.settings.UnusedSettings;
import dev.coracle.internal.settings.Version;
import dev.coracle.internal.state.NativeFormat;
import dev.coracle.internal.version.VersionGate;
import dev.coracle.node.transport.ByteBudget;
import io.grpc.ChannelCredentials;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Proposes commands, and asks questions, from a process that is no member of the cluster. Finds the leader by the address of
 * any member, follows it when it changes, and needs to reach one member at least. Requests end as those of {@link Raft} do,
 * with the same exceptions. Any thread may call.
 *
 * <pre>{@code
 * try (RaftClient<String, Long> client = RaftClient.builder(Codec.utf8(), Codec.int64())
 *         .addresses("10.0.0.1:60061", "10.0.0.2:60061")
 *         .open()) {
 *     long line = client.propose("hello").join();
 * }
 * }</pre>
 *
 * <p>A client stays with the first cluster in which it finds a leader. It moves only to a later restored or recovered cluster of the same name at
 * one of the given addresses, when no known member of the old cluster answers, and logs a warning then.
 *
 * <p>Clusters of raft-rs's dialect, and members of versions before this class, have no such clients.
 *
 * @param <C> the commands
 * @param <R> the results
 */
public final class RaftClient<C, R extends @Nullable Object> implements Proposer<C, R>, AutoCloseable {
    /** Collects how a client is to work. Only the addresses have no default. */
    public static final class Builder<C, R extends @Nullable Object> {
        private final Codec<C> commands;
        private final Codec<R> results;
        private final List<String> addresses = new ArrayList<>();
        private String clusterName = "";
        private ClusterKind kind = ClusterKind.APPLICATION;
        private @Nullable ChannelCredentials credentials;
        private @Nullable Executor callbackExecutor;
        private @Nullable RequestObserver requestObserver;
        private Duration requestTimeout = Duration.ofSeconds(5);
        private boolean repeatLostQueries = true;
        private int maxEntryBytes = 1 << 20;
        private long maxPendingBytes = 64 << 20;
        private Consumer<? super C> commandCheck = command -> {};
        private ToIntFunction<? super C> commandVersion = command -> 0;
        private StoreOverrides storeOverrides = StoreOverrides.NONE;

        private Builder(Codec<C> commands, Codec<R> results) {
            this.commands = Objects.requireNonNull(commands, "commands");
            this.results = Objects.requireNonNull(results, "results");
        }

        /**
         * Where members listen, each {@code host:port}. One that answers is enough, and names the others.
         *
         * @throws IllegalArgumentException if one is no address
         */
        public Builder<C, R> addresses(String... values) {
            return addresses(List.of(values));
        }

        /** The same from a list. */
        public Builder<C, R> addresses(List<String> values) {
            values.forEach(value -> HostAndPort.require("addresses", value, 1));
            addresses.addAll(values);
            return this;
        }

        /**
         * Accepts only a cluster with this {@link RaftBuilder#clusterName}. By default the first one with a leader is accepted.
         *
         * @throws IllegalArgumentException if the name is blank
         */
        public Builder<C, R> clusterName(String value) {
            clusterName = ClusterIdentity.requireName(value);
            return this;
        }

        /** Accepts only a cluster of this {@link RaftBuilder#kind}. By default that is any application, but no store.
         * A store may also be a group of hosts. */
        public Builder<C, R> kind(ClusterKind value) {
            kind = Objects.requireNonNull(value, "kind");
            storeOverrides = storeOverrides.with("kind");
            return this;
        }

        /** Encrypts the connections, as the members' {@link RaftBuilder#tls} asks for. */
        public Builder<C, R> tls(ChannelCredentials value) {
            credentials = Objects.requireNonNull(value, "tls");
            return this;
        }

        /** How long a request may take that names no time of its own. Greater than 0, default 5 s. */
        public Builder<C, R> requestTimeout(Duration value) {
            require(value.compareTo(Duration.ZERO) > 0, "requestTimeout", value, "must be greater than 0");
            requestTimeout = value;
            return this;
        }

        /** That time, for a library such as the store, which gives each request a time of its own. */
        public Duration requestTimeout() {
            return requestTimeout;
        }

        /**
         * Whether a query is sent to the next leader if the first one dies or falls silent without a reply. Default true, so
         * that a crash of the leader fails no query.
         *
         * <p>Turn it off if a query can end its member's process at once, for example in native code or under {@code
         * -XX:+ExitOnOutOfMemoryError}. A client cannot tell that from any other crash, and the repetition would end a second
         * member. All queries that are pending at a crash then fail as {@code UNKNOWN}.
         */
        public Builder<C, R> repeatLostQueries(boolean value) {
            repeatLostQueries = value;
            return this;
        }

        /** Where the callbacks of futures run, as {@link RaftBuilder#callbackExecutor}. By default on Coracle's own threads. */
        public Builder<C, R> callbackExecutor(Executor value) {
            callbackExecutor = Objects.requireNonNull(value, "callbackExecutor");
            storeOverrides = storeOverrides.with("callbackExecutor");
            return this;
        }

        /** Hears of each command and query, for traces. By default nobody does. */
        public Builder<C, R> requestObserver(RequestObserver value) {
            requestObserver = new GuardedRequestObserver(value);
            return this;
        }

        /** That observer, for a library such as the store, which reports several requests as one. */
        public Optional<RequestObserver> requestObserver() {
            return Optional.ofNullable(requestObserver);
        }

        /** How large a command may be: as the members' {@link RaftBuilder#maxEntryBytes}. Greater than 0, default 1 MiB. */
        public Builder<C, R> maxEntryBytes(int value) {
            require(value > 0, "maxEntryBytes", value, "must be greater than 0");
            maxEntryBytes = value;
            storeOverrides = storeOverrides.with("maxEntryBytes");
            return this;
        }

        /** How many bytes of requests may be under way, as {@link RaftBuilder#maxPendingBytes}. Default 64 MiB. */
        public Builder<C, R> maxPendingBytes(long value) {
            require(value > 0, "maxPendingBytes", value, "must be greater than 0");
            maxPendingBytes = value;
            return this;
        }

        /** Refuses commands here already, as {@link RaftBuilder#commandCheck}; the leader checks them again. */
        public Builder<C, R> commandCheck(Consumer<? super C> value) {
            commandCheck = Objects.requireNonNull(value, "commandCheck");
            return this;
        }

        /**
         * Tells which application version a command needs, like {@link RaftBuilder#commandVersion}. Set it if this client may
         * be newer than the leader, which cannot know what a newer command needs.
         */
        public Builder<C, R> commandVersion(ToIntFunction<? super C> value) {
            commandVersion = Objects.requireNonNull(value, "commandVersion");
            return this;
        }

        private static void require(boolean holds, String setting, Object value, String rule) {
            if (!holds) {
                throw new IllegalArgumentException(setting + ": " + value + " " + rule);
            }
        }

        /**
         * Opens the client. No member is asked before the first request.
         *
         * @throws IllegalArgumentException if there is no address
         */
        public RaftClient<C, R> open() {
            return open(World.real());
        }

        /** Opens the client in a world of somebody else's making, a simulated one for example. */
        public RaftClient<C, R> open(World world) {
            require(!addresses.isEmpty(), "addresses", "none", "must be given: that of one member at least");
            if (kind.equals(ClusterKind.STORE)) {
                UnusedSettings.log(storeOverrides.warnings());
            }
            return new RaftClient<>(this, world);
        }
    }

    private final CommandSender<C, R> commands;
    private final Supplier<CompletableFuture<?>> administratorCheck;
    private final Supplier<List<Member>> members;
    private final Runnable onClose;

    /** The client of one of many groups. It ends with the host or the client that has made it. */
    RaftClient(
            TypeSettings<C, R, ?> type,
            PendingRequests requests,
            VersionGate gate,
            Supplier<Long> nonces,
            Supplier<CompletableFuture<?>> administratorCheck,
            Supplier<List<Member>> members) {
        Settings<C, R, ?> settings = type.template();
        this.commands = new CommandSender<>(
                new CommandSender.Options<>(
                        settings.commands,
                        settings.results,
                        settings.commandCheck,
                        settings::neededBy,
                        NativeFormat.INSTANCE,
                        nonces,
                        settings.maxEntryBytes,
                        setting -> setting),
                requests,
                gate);
        this.administratorCheck = administratorCheck;
        this.members = members;
        this.onClose = () -> {};
    }

    private RaftClient(Builder<C, R> builder, World world) {
        Function<String, Caller> callers = kind -> world.networks().caller(builder.credentials, kind);
        Caller caller = builder.kind.equals(ClusterKind.STORE)
                ? new StoreCaller(callers)
                : callers.apply(builder.kind.toString());
        World.Worker worker = world.threads().worker("coracle-client");
        ClientOrigin origin = new ClientOrigin(
                new ClientOrigin.Options(
                        builder.addresses, builder.clusterName, builder.repeatLostQueries, builder.callbackExecutor),
                world,
                caller,
                worker);
        OperatorCalls operatorCalls =
                new OperatorCalls(origin.cluster(), caller, worker, origin, builder.requestTimeout);
        administratorCheck = operatorCalls::checkAdministrator;
        members = () -> origin.members().members();
        onClose = () -> {
            operatorCalls.close();
            origin.close();
        };
        Codec<C> codec = builder.commands;
        ToIntFunction<? super C> commandVersion = builder.commandVersion;
        commands = new CommandSender<>(
                new CommandSender.Options<>(
                        codec,
                        ResultUnwrapper.around(builder.results, origin.cluster()),
                        builder.commandCheck,
                        command ->
                                Needs.of(Version.needed(command, codec, 0, commandVersion.applyAsInt(command)), true),
                        NativeFormat.INSTANCE,
                        world.random()::nextLong,
                        builder.maxEntryBytes,
                        setting -> setting),
                new PendingRequests(
                        origin,
                        builder.maxPendingBytes,
                        ByteBudget.Share.UNLIMITED,
                        builder.requestTimeout,
                        new RequestTraces(builder.requestObserver, "")),
                VersionGate.ofClient(origin.route(), origin.cluster()::id));
    }

    /**
     * Begins to configure a client for a cluster whose members have the same codecs.
     *
     * <p>Members announce if their result codec is {@link Codec#nullable}, as it is by default with Spring Boot. The client
     * then unwraps results for the other codecs of {@link Codec}, and for each {@link Codec.Plain} such as {@code JacksonCodec}.
     * Any other codec, including one of {@link Codec#of}, gets the bytes as they were sent. Members of older versions announce nothing: use {@code Codec.nullable} with them.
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
     * Asks the state machine a question, linearizably, within {@link Builder#requestTimeout}: the answer shows everything that
     * was acknowledged before. The members' state machine must be a {@link QueryableStateMachine}.
     */
    public CompletableFuture<R> query(C question) {
        return query(question, commands.timeout());
    }

    /**
     * The same within another time.
     *
     * @param timeout how long it may take, greater than 0
     */
    public CompletableFuture<R> query(C question, Duration timeout) {
        return commands.query(question, timeout, false);
    }

    /**
     * Asks a question whose answer the state machine may hold back, see {@link QueryableStateMachine#queryAsync}. Unlike with
     * {@link #query}, the client does not look for another leader just because the answer takes its time.
     *
     * @param timeout how long it may take, greater than 0
     */
    public CompletableFuture<R> poll(C question, Duration timeout) {
        return commands.query(question, timeout, true);
    }

    /**
     * Calls the leader's {@link DecidingStateMachine}. This is for libraries.
     *
     * @param timeout how long it may take, greater than 0; null for the request timeout
     * @param reader turns the answer into the result, or into a failure by throwing a {@link RaftException}. It must not block
     */
    public <T extends @Nullable Object> CompletableFuture<T> call(
            C request, DecidingStateMachine.Mode mode, @Nullable Duration timeout, Function<R, T> reader) {
        return commands.call(request, mode, timeout == null ? commands.timeout() : timeout, reader);
    }

    /** Opens a session, as {@link Raft#openSession} does. */
    public CompletableFuture<ClientSession<C, R>> openSession() {
        return commands.openSession(window -> new ClientSession<>(commands, window));
    }

    /**
     * Continues a session that was opened before, by whatever member or client, as {@link Raft#session} does.
     *
     * @throws IllegalArgumentException if {@code nextSequence} is not greater than 0
     */
    public ClientSession<C, R> session(SessionId id, long nextSequence) {
        return new ClientSession<>(commands, SessionWindow.resumed(id, nextSequence));
    }

    /**
     * Asks a member whether this client may administer the cluster. That is so unless the members have {@link
     * RaftBuilder#certificateRoles}, and this client's certificate is neither an administrator's nor a member's. The future fails
     * with a {@link RaftException} of the kind {@code REFUSED} if the member refuses, and like those of {@link ClusterClient} if
     * none answers.
     */
    public CompletableFuture<?> checkAdministrator() {
        return administratorCheck.get();
    }

    /** The members as one of them listed them last; empty before the first request is answered. */
    public List<Member> members() {
        return members.get();
    }

    /**
     * Closes the client. Requests that are under way may be done or not. Has no effect on the client of a group, which ends with
     * its {@link RaftHost} or {@link HostClient}.
     */
    @Override
    public void close() {
        onClose.run();
    }
}
