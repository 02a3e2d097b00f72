package dev.coracle;

import dev.coracle.effects.EffectsControl;
import dev.coracle.internal.base.HostAndPort;
import dev.coracle.internal.client.BackupReceiver;
import dev.coracle.internal.client.ClientOrigin;
import dev.coracle.internal.client.OperatorCalls;
import dev.coracle.internal.effects.leader.ControlClient;
import dev.coracle.internal.membership.RemoveTask;
import dev.coracle.internal.membership.TransferTask;
import dev.coracle.internal.request.PendingRequests;
import dev.coracle.internal.rpc.ClusterIdentity;
import dev.coracle.internal.version.RequireVersionTask;
import io.grpc.ChannelCredentials;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Administers a running cluster from a process that is no member, whatever application the cluster runs. Finds the leader, and
 * stays with its cluster, as a {@link RaftClient} does. Any thread may call.
 *
 * <p>Every future completes within {@link Builder#requestTimeout}, that of {@link #snapshot} within an hour, that of
 * {@link #verify} within its timeout, and at the latest when the client is closed.
 * Callbacks do not run on threads of the transport. At most 1,024 requests for members, status,
 * snapshots, verifications and backups may be open at a time; further ones fail at once.
 */
public final class ClusterClient implements AutoCloseable {
    private static final long MAX_PENDING_BYTES = 1 << 20;

    /** Collects the settings of a client. Only the addresses have no default. */
    public static final class Builder {
        private final List<String> addresses = new ArrayList<>();
        private String clusterName = "";
        private @Nullable ChannelCredentials credentials;
        private @Nullable Executor callbackExecutor;
        private Duration requestTimeout = Duration.ofSeconds(10);

        private Builder() {}

        /**
         * Where members listen, each {@code host:port}. One that answers is enough, and names the others.
         *
         * @throws IllegalArgumentException if an address is invalid
         */
        public Builder addresses(String... values) {
            return addresses(List.of(values));
        }

        /** The same from a list. */
        public Builder addresses(List<String> values) {
            values.forEach(value -> HostAndPort.require("address", value, 1));
            addresses.addAll(values);
            return this;
        }

        /**
         * Accepts only a cluster with this {@link RaftBuilder#clusterName}. By default the first cluster that answers is accepted.
         *
         * @throws IllegalArgumentException if the name is blank
         */
        public Builder clusterName(String value) {
            clusterName = ClusterIdentity.requireName(value);
            return this;
        }

        /** Encrypts the connections, as the members' {@link RaftBuilder#tls} requires. */
        public Builder tls(ChannelCredentials value) {
            credentials = Objects.requireNonNull(value, "tls");
            return this;
        }

        /** How long a request may take, apart from taking and sending a snapshot. Greater than 0, default 10 s. */
        public Builder requestTimeout(Duration value) {
            if (value.compareTo(Duration.ZERO) <= 0) {
                throw new IllegalArgumentException("requestTimeout: " + value + " must be greater than 0");
            }
            requestTimeout = value;
            return this;
        }

        /** Where the callbacks of futures run, as {@link RaftBuilder#callbackExecutor}. By default on Coracle's own threads. */
        public Builder callbackExecutor(Executor value) {
            callbackExecutor = Objects.requireNonNull(value, "callbackExecutor");
            return this;
        }

        /**
         * Opens the client. No member is asked before the first request.
         *
         * @throws IllegalArgumentException if there is no address
         */
        public ClusterClient open() {
            return open(World.real());
        }

        /** Opens the client in another world, a simulated one for example. */
        public ClusterClient open(World world) {
            if (addresses.isEmpty()) {
                throw new IllegalArgumentException("addresses: there must be at least one");
            }
            return new ClusterClient(this, world);
        }
    }

    private final ClientOrigin origin;
    private final PendingRequests requests;
    private final OperatorCalls calls;

    private ClusterClient(Builder builder, World world) {
        Caller caller = world.networks().caller(builder.credentials);
        World.Worker worker = world.threads().worker("coracle-operator");
        origin = new ClientOrigin(
                new ClientOrigin.Options(
                        builder.addresses,
                        builder.clusterName,
                        /* repeatsLostQueries= */ true,
                        builder.callbackExecutor),
                world,
                caller,
                worker);
        requests = new PendingRequests(origin, MAX_PENDING_BYTES, builder.requestTimeout);
        calls = new OperatorCalls(origin.cluster(), caller, worker, origin, builder.requestTimeout);
    }

    /** Begins to configure a client. */
    public static Builder builder() {
        return new Builder();
    }

    /**
     * A client of a cluster without TLS.
     *
     * @param addresses some of its members, each {@code host:port}; they are asked in this order until one answers
     * @throws IllegalArgumentException if one is no address, or none is given
     */
    public static ClusterClient open(List<String> addresses) {
        return builder().addresses(addresses).open();
    }

    /** The same with TLS. */
    public static ClusterClient open(List<String> addresses, ChannelCredentials credentials) {
        return builder().addresses(addresses).tls(credentials).open();
    }

    /**
     * Writes a backup of the cluster, as {@link Raft#backup} does, from the first member that delivers one. Waits up to an
     * hour for a snapshot, and a minute for each MiB of it. No further member is asked once one that was asked has stopped or
     * hangs.
     *
     * @param out stays open
     * @throws IOException what the stream throws, or what the last member that was asked said
     */
    public void backup(OutputStream out) throws IOException {
        BackupReceiver.receive(calls, out);
    }

    /** The members, preferably as listed by one that knows a leader. Fails with an {@link IOException} if none answers. */
    public CompletableFuture<List<Member>> members() {
        return calls.members();
    }

    /**
     * What each member says of itself, ascending by id; one that does not answer has a report that says so. Fails with an
     * {@link IOException} if no member answers.
     */
    public CompletableFuture<List<MemberReport>> status() {
        return calls.status();
    }

    /**
     * Tells whether a member or a host may stop now, as {@link Raft#canStop} and {@link RaftHost#canStop} do. Fails with an
     * {@link IOException} if no member answers.
     */
    public CompletableFuture<StopCheck> canStop(long id) {
        return calls.canStop(id);
    }

    /**
     * What the cluster runs, as the member has said that last answered {@link #members} or {@link #status}. Empty before that,
     * and if that member's version does not tell. Asks nobody.
     */
    public Optional<ClusterKind> kind() {
        return Optional.of(origin.cluster().kind())
                .filter(kind -> !kind.isEmpty())
                .map(ClusterKind::new);
    }

    /** Compares the members' states, as {@link Raft#verify} does. Fails with an {@link IOException} if no member answers. */
    public CompletableFuture<Verification> verify(Duration timeout) {
        return calls.verify(requests, timeout);
    }

    /**
     * Makes the cluster require a level of Coracle, a version of the application, or both; 0 leaves one as it is. <b>Older versions
     * cannot start in it afterwards.</b> Fails with a {@link RaftException} unless all members answer and have that version. It can be repeated.
     *
     * @throws IllegalArgumentException if the level is not known, or both are 0
     * @see EntryInfo#requiredApplicationVersion
     */
    public CompletableFuture<@Nullable Void> require(int level, int applicationVersion) {
        return requests.sendVoid(RequireVersionTask.ofOperator(level, applicationVersion));
    }

    /** The effects of a cluster of single members. For a group of hosts, use {@link HostClient#effects}. */
    public EffectsControl effects() {
        return ControlClient.of(requests, null);
    }

    /** Promotes, demotes and removes members, as {@link Raft#change} does. */
    public CompletableFuture<@Nullable Void> change(MemberChanges changes) {
        return requests.sendVoid(changes.task());
    }

    /**
     * Removes a member, as {@link Raft#remove} does; if that one leads, it hands leadership over before. A host with many groups
     * may need more than the default {@link Builder#requestTimeout}, which {@link HostClient#remove} allows for.
     */
    public CompletableFuture<@Nullable Void> remove(long id) {
        return requests.sendVoid(new RemoveTask(id));
    }

    /** Hands leadership to a voter, as {@link Raft#transferLeadership} does. */
    public CompletableFuture<@Nullable Void> transferLeadership(long id) {
        return requests.sendVoid(new TransferTask(id));
    }

    /**
     * Lets a member take a snapshot, as {@link Raft#snapshot} does; gives the index that it covers. Fails early if the member is
     * silent for {@link Builder#requestTimeout}.
     */
    public CompletableFuture<Long> snapshot(Member member) {
        return calls.snapshot(member);
    }

    /** Closes the client. Open requests fail, and may be done or not. */
    @Override
    public void close() {
        calls.close();
        origin.close();
    }
}
