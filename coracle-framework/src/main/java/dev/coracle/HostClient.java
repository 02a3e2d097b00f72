package dev.coracle;

import dev.coracle.effects.EffectsControl;
import dev.coracle.effects.GapReport;
import dev.coracle.effects.LastEvent;
import dev.coracle.internal.application.GuardedRequestObserver;
import dev.coracle.internal.backup.GroupSelection;
import dev.coracle.internal.base.HostAndPort;
import dev.coracle.internal.base.Kinds;
import dev.coracle.internal.base.Logging;
import dev.coracle.internal.catalogue.CatalogueState;
import dev.coracle.internal.catalogue.GroupNames;
import dev.coracle.internal.client.ClientOrigin;
import dev.coracle.internal.client.GroupAdministration;
import dev.coracle.internal.client.GroupClients;
import dev.coracle.internal.client.HostBackups;
import dev.coracle.internal.client.LiveRestore;
import dev.coracle.internal.client.OperatorCalls;
import dev.coracle.internal.client.PlacementClient;
import dev.coracle.internal.hosts.root.RootRules;
import dev.coracle.internal.membership.RemoveLostTask;
import dev.coracle.internal.membership.RemoveTask;
import dev.coracle.internal.request.PendingRequests;
import dev.coracle.internal.rpc.ClusterIdentity;
import dev.coracle.internal.version.RequireVersionTask;
import io.grpc.ChannelCredentials;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Uses and administers the groups of {@link RaftHost}s from another process. It needs the address of one host, finds each group
 * and its leader by itself, and has one connection for each host, however many groups it uses. Any thread may call.
 *
 * <pre>{@code
 * try (HostClient hosts = HostClient.builder().addresses("10.0.0.1:60061", "10.0.0.2:60061").open()) {
 *     long items = hosts.shards("carts", COUNTER).of("alice").propose(1L).join();
 * }
 * }</pre>
 *
 * <p>It stays with its cluster as a {@link RaftClient} does. A group that is flooded or blocked, or whose codec blocks, delays no
 * other group. Under {@link RaftHostBuilder#certificateRoles}, everything but {@link #client}, {@link #shards} and
 * {@link #members} needs an administrator's certificate.
 */
public final class HostClient implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Logging.NAME);
    private static final long MAX_OPERATOR_BYTES = 1 << 20;
    private static final Pattern SHARD_NUMBER = Pattern.compile("/\\d{1,9}$");

    /** Collects the settings of a client. Only the addresses have no default. */
    public static final class Builder {
        private final List<String> addresses = new ArrayList<>();
        private String clusterName = "";
        private @Nullable ChannelCredentials credentials;
        private @Nullable Executor callbackExecutor;
        private @Nullable RequestObserver requestObserver;
        private Duration requestTimeout = Duration.ofSeconds(5);
        private boolean repeatLostQueries = true;
        private long maxPendingBytes = 64 << 20;

        private Builder() {}

        /**
         * Where hosts listen, each {@code host:port}. One that answers is enough, and names the others.
         *
         * @throws IllegalArgumentException if an address is invalid
         */
        public Builder addresses(String... values) {
            return addresses(List.of(values));
        }

        /** The same from a list. */
        public Builder addresses(List<String> values) {
            values.forEach(value -> HostAndPort.require("addresses", value, 1));
            addresses.addAll(values);
            return this;
        }

        /**
         * Accepts only hosts with this {@link RaftHost#clusterName}. By default the first cluster with a leader is accepted.
         *
         * @throws IllegalArgumentException if the name is blank
         */
        public Builder clusterName(String value) {
            clusterName = ClusterIdentity.requireName(value);
            return this;
        }

        /** Encrypts the connections, as hosts with TLS require. */
        public Builder tls(ChannelCredentials value) {
            credentials = Objects.requireNonNull(value, "tls");
            return this;
        }

        /** How long a request may take that names no time of its own. Greater than 0, default 5 s. */
        public Builder requestTimeout(Duration value) {
            if (value.compareTo(Duration.ZERO) <= 0) {
                throw new IllegalArgumentException("requestTimeout: " + value + " must be greater than 0");
            }
            requestTimeout = value;
            return this;
        }

        /** Whether a query is sent to a second leader, as {@link RaftClient.Builder#repeatLostQueries}. Default true. */
        public Builder repeatLostQueries(boolean value) {
            repeatLostQueries = value;
            return this;
        }

        /** Where the callbacks of futures run, as {@link RaftBuilder#callbackExecutor}. By default on Coracle's own threads. */
        public Builder callbackExecutor(Executor value) {
            callbackExecutor = Objects.requireNonNull(value, "callbackExecutor");
            return this;
        }

        /** Hears of each command and query, for traces. By default nobody does. */
        public Builder requestObserver(RequestObserver value) {
            requestObserver = new GuardedRequestObserver(value);
            return this;
        }

        /**
         * How many bytes of requests may be under way to all groups together. One group gets a quarter of what the others leave.
         * Default 64 MiB; raised to 16 times the largest {@link GroupType#maxEntryBytes} in use.
         */
        public Builder maxPendingBytes(long value) {
            if (value <= 0) {
                throw new IllegalArgumentException("maxPendingBytes: " + value + " must be greater than 0");
            }
            maxPendingBytes = value;
            return this;
        }

        /**
         * Opens the client. No host is asked before the first request.
         *
         * @throws IllegalArgumentException if there is no address
         */
        public HostClient open() {
            return open(World.real());
        }

        /** Opens the client in another world, a simulated one for example. */
        public HostClient open(World world) {
            if (addresses.isEmpty()) {
                throw new IllegalArgumentException("addresses: there must be at least one");
            }
            return new HostClient(this, world);
        }
    }

    /** Shards, and the type for which they were made. */
    private final ClientOrigin root;

    private final PendingRequests rootRequests;
    private final OperatorCalls calls;
    private final GroupClients groups;
    private final GroupAdministration administration;
    private final PlacementClient placement;
    private final Supplier<Long> nonces;
    private final World world;
    private final Map<String, KnownShards> knownShards = new ConcurrentHashMap<>();

    private HostClient(Builder builder, World world) {
        Caller caller = world.networks().caller(builder.credentials, Kinds.HOST);
        World.Worker worker = world.threads().worker("coracle-client");
        Duration timeout = builder.requestTimeout;
        root = new ClientOrigin(
                new ClientOrigin.Options(
                        builder.addresses, builder.clusterName, builder.repeatLostQueries, builder.callbackExecutor),
                world,
                caller,
                worker);
        rootRequests = new PendingRequests(root, MAX_OPERATOR_BYTES, timeout);
        calls = new OperatorCalls(root.cluster(), caller, worker, root, timeout);
        groups = new GroupClients(root, worker, builder.maxPendingBytes, timeout, builder.requestObserver);
        administration = new GroupAdministration(calls, groups, caller);
        placement = new PlacementClient(calls);
        nonces = world.random()::nextLong;
        this.world = world;
    }

    /** Begins to configure a client. */
    public static Builder builder() {
        return new Builder();
    }

    /**
     * A client of one group, which may be a shard. It ends with this client; closing it has no effect. No host is asked before its
     * first request, which fails as {@code REFUSED} if there is no such group of this type and kind. Its {@link
     * RaftClient#members} are the hosts of its replicas. Once it has found its group, it never reaches
     * a successor of the same name. Call this again after it has failed for that reason.
     *
     * @throws IllegalArgumentException if no group can have this name
     */
    public <C, R extends @Nullable Object> RaftClient<C, R> client(String name, GroupType<C, R, ?> type) {
        GroupNames.require("name", SHARD_NUMBER.matcher(name).replaceFirst(""));
        return clientOf(groups.group(name, type.settings()), type);
    }

    /**
     * The {@linkplain #client clients} of a set of shards. The first call for a name waits until a host has told their number, at
     * most for {@link Builder#requestTimeout}.
     *
     * @throws IllegalArgumentException if no set can have this name
     * @throws RaftException if there are no such shards of this type and kind, or no host answers in time
     */
    @SuppressWarnings("unchecked") // The shards were made for the same type.
    public <C, R extends @Nullable Object> Shards<C, R> shards(String name, GroupType<C, R, ?> type) {
        KnownShards known = knownShards.get(name);
        if (known != null && known.isDeleted().getAsBoolean()) {
            // The other shards may not have noticed yet.
            forget(name);
        } else if (known != null && known.type().equals(type)) {
            return (Shards<C, R>) known.shards();
        }
        int count = groups.countShards(GroupNames.require("name", name), type.settings());
        List<GroupClients.Group> ways = new ArrayList<>();
        Shards<C, R> shards = new Shards<>(name, count, shard -> {
            GroupClients.Group way = groups.shard(shard, type.settings(), name, count);
            ways.add(way);
            return clientOf(way, type);
        });
        knownShards.put(
                name, new KnownShards(type, shards, () -> ways.stream().anyMatch(GroupClients.Group::isDeleted)));
        return shards;
    }

    private <C, R extends @Nullable Object> RaftClient<C, R> clientOf(
            GroupClients.Group group, GroupType<C, R, ?> type) {
        return new RaftClient<>(
                type.settings(), group.requests(), group.gate(), nonces, calls::checkAdministrator, group::members);
    }

    /** Creates a group, as {@link RaftHost#create} does. Fails with an {@link IOException} that has the reason, and can be repeated. */
    public CompletableFuture<@Nullable Void> create(String name, GroupType<?, ?, ?> type) {
        return create(name, type.name());
    }

    /** The same with the {@linkplain GroupType#name name} of a type. */
    public CompletableFuture<@Nullable Void> create(String name, String type) {
        return placement
                .create(GroupNames.require("name", name), GroupNames.require("type", type))
                .whenComplete((done, error) -> forget(name));
    }

    /** Deletes a group, as {@link RaftHost#delete} does. Fails with an {@link IOException} that has the reason, and can be repeated. */
    public CompletableFuture<Boolean> delete(String name) {
        return deleteAndReport(name).thenApply(DeletionReport::existed);
    }

    /** Like {@link #delete}, and tells which effects were dropped. */
    public CompletableFuture<DeletionReport> deleteAndReport(String name) {
        return placement.delete(name).whenComplete((found, error) -> forget(name));
    }

    private void forget(String name) {
        groups.forget(name);
        knownShards.remove(name);
    }

    /** Has a host's stopped replica replaced by a fresh copy, as {@link RaftHost#repair} does. Fails with an {@link IOException} that has the reason. */
    public CompletableFuture<@Nullable Void> repair(String group, long hostId) {
        return administration.repair(group, hostId);
    }

    /** What {@link #recover} would do now, or why it would refuse. Changes nothing. */
    public CompletableFuture<GroupRecovery> planRecovery(String group) {
        return placement.recover(group, true, last -> {});
    }

    /**
     * Makes a group that has lost its majority anew from its best surviving replica, while all other groups serve. <b>Acknowledged
     * commands may be lost.</b> Its clients go on, and its events wait for {@link EffectsControl#releasePublishers}. Fails with an
     * {@link IOException} unless so many replicas are damaged, or on {@linkplain #removeLost removed} hosts, that the others cannot be a majority.
     */
    public CompletableFuture<GroupRecovery> recover(String group) {
        return recover(group, last -> {});
    }

    /** The same, which tells the group's last event before it completes, if the group has effects. Hosts of release 4d560711 tell none. */
    public CompletableFuture<GroupRecovery> recover(String group, Consumer<LastEvent> onLastEvent) {
        return placement.recover(group, false, Objects.requireNonNull(onLastEvent, "onLastEvent"));
    }

    /**
     * Restores groups into this cluster: all of them, or none. Returns their names when they run. Each begins with one replica, and
     * then gets its others. Sessions and terms go on as after {@link StoppedHost#restore}.
     *
     * @throws IOException what the stream throws, or why the backup or the hosts do not allow it
     */
    public List<String> restore(GroupRestore restore) throws IOException {
        List<String> names = restore.run(new LiveRestore(calls, rootRequests, world));
        names.stream().map(GroupNames::setOf).distinct().forEach(this::forget);
        return names;
    }

    /** The hosts, with their roles in the cluster of hosts. Fails with an {@link IOException} if none answers. */
    public CompletableFuture<List<Member>> members() {
        return calls.members();
    }

    /** The groups as any one host sees them, apart from those that run on other hosts only. Fails with an {@link IOException} if none answers, or it refuses. */
    public CompletableFuture<HostStatus> status() {
        return calls.hostStatus();
    }

    /** The same from one of the {@link #members}. */
    public CompletableFuture<HostStatus> status(Member host) {
        return calls.hostStatus(host.address());
    }

    /** Where all groups run, and what is being moved. Fails with an {@link IOException} if no host answers, or it refuses. */
    public CompletableFuture<PlacementStatus> placement() {
        return placement.status();
    }

    /**
     * Begins to move a replica of a group that has a number of {@link GroupType#replicas}; {@link #placement} shows when that has
     * ended. Unless moves are {@linkplain #pauseMoves paused}, the hosts then even out their replicas again. Fails with an
     * {@link IOException} that has the reason.
     */
    public CompletableFuture<@Nullable Void> move(String group, long fromHostId, long toHostId) {
        return placement.move(group, fromHostId, toHostId);
    }

    /**
     * Undoes the move of a group that is under way. The hosts keep the group from that target for 120 election timeouts, and choose
     * another if it needs one. Fails with an {@link IOException} that has the reason.
     */
    public CompletableFuture<@Nullable Void> cancelMove(String group) {
        return placement.cancelMove(group);
    }

    /**
     * Keeps the hosts from beginning or undoing moves by themselves, until {@link #resumeMoves}. Those under way go on, and
     * groups still get the copies that they are missing. Fails with
     * an {@link IOException} that has the reason.
     */
    public CompletableFuture<@Nullable Void> pauseMoves() {
        return placement.setPaused(true);
    }

    /** Ends a {@linkplain #pauseMoves pause}. */
    public CompletableFuture<@Nullable Void> resumeMoves() {
        return placement.setPaused(false);
    }

    /**
     * Makes a host a learner, and completes when its replicas have moved to the others. It stays a member, and gets replicas again
     * if it is {@linkplain MemberChanges#promote promoted}. May take as long as {@link #remove}. The moves go on after a timeout, and the
     * call can be repeated. It is refused if the replicas do not fit into the other hosts.
     */
    public CompletableFuture<@Nullable Void> drain(long hostId) {
        return rootRequests.sendVoid(MemberChanges.none().demote(hostId).task(), removalTimeout());
    }

    /** Tells whether a host may stop now, as {@link RaftHost#canStop} does. Fails with an {@link IOException} if none answers. */
    public CompletableFuture<StopCheck> canStop(long hostId) {
        return calls.canStop(hostId);
    }

    /**
     * Lets a host's replica of a group take a snapshot, as {@link ClusterClient#snapshot} does; gives the index that it covers.
     * Fails with an {@link IOException} if there is no such replica, or it does not run.
     */
    public CompletableFuture<Long> snapshot(String group, long hostId) {
        return administration.snapshot(group, hostId);
    }

    /**
     * Compares the states of a group's replicas, as {@link Raft#verify} does. The ids in the result are those of their hosts.
     *
     * @param timeout how long it may take, greater than 0
     */
    public CompletableFuture<Verification> verify(String group, Duration timeout) {
        return administration.verify(group, timeout);
    }

    /**
     * Makes the cluster require a level of Coracle, a version of the application, or both; 0 leaves one as it is. <b>Older versions
     * cannot start in it afterwards.</b> Fails with a {@link RaftException} unless all hosts answer and have that version. It can be repeated.
     *
     * @throws IllegalArgumentException if the level is not known, or both are 0
     * @see EntryInfo#requiredApplicationVersion
     */
    public CompletableFuture<@Nullable Void> require(int level, int applicationVersion) {
        return rootRequests.sendVoid(RequireVersionTask.ofOperator(level, applicationVersion));
    }

    /** The effects of a group, such as {@code accounts/3}. Its requests fail with an {@link IOException} if there is no such group. */
    public EffectsControl effects(String group) {
        return administration.effects(group);
    }

    /** Lists the groups that disagree about their messages since a restore or a recovery. Fails with an {@link IOException} without a majority of the hosts. */
    public CompletableFuture<GapReport> gaps() {
        return placement.gaps(false);
    }

    /** {@linkplain EffectsControl#acceptGap Accepts} all {@link #gaps}, and lists them. Repeat it while the report has problems. */
    public CompletableFuture<GapReport> acceptGaps() {
        return placement.gaps(true);
    }

    /** Hands a group's leadership to its replica on a host, as {@link Raft#transferLeadership} does. */
    public CompletableFuture<@Nullable Void> transferLeadership(String group, long hostId) {
        return administration.transferLeadership(group, hostId);
    }

    /**
     * Starts a host's stopped replica of a group again, as {@link RaftHost#restart} does. Waits up to an hour for its restore, and
     * fails with an {@link IOException} that has the reason if it cannot start.
     */
    public CompletableFuture<@Nullable Void> restart(String group, long hostId) {
        return administration.restart(group, hostId);
    }

    /**
     * Spreads the groups' leaders evenly over the hosts, and gives how many have moved. Fails with an {@link IOException} if no
     * host answers, or some could not be moved.
     */
    public CompletableFuture<Integer> balanceLeaders() {
        return calls.balanceLeaders();
    }

    /**
     * Writes a backup of all groups, as {@link RaftHost#backup} does. Each comes from the first host that answers and runs it.
     * Waits as long as {@link ClusterClient#backup} for each group. Without a majority of the hosts, it logs the warnings of {@link #backupMatching}.
     *
     * @param out stays open
     * @throws IOException what the stream throws, or why a group has no backup
     */
    public void backup(OutputStream out) throws IOException {
        backup(GroupSelection.matching(group -> true), out);
    }

    /**
     * The same for the groups whose names pass a test, including those that are created during the backup.
     *
     * @return warnings, which are empty unless the hosts have no majority. Then the first says that the list of groups is unconfirmed,
     *     and the others name the senders and recipients that the backup lacks
     */
    public List<String> backupMatching(Predicate<String> wanted, OutputStream out) throws IOException {
        return writeBackup(GroupSelection.matching(wanted), out);
    }

    /**
     * Writes a backup of some groups in the same format, for example of all but one that has stopped. A restore needs all shards
     * of a set, but can take them from several backups.
     *
     * @throws IllegalArgumentException if there is no group of such a name
     */
    public void backup(Collection<String> groups, OutputStream out) throws IOException {
        backup(GroupSelection.of(groups), out);
    }

    void backup(GroupSelection selection, OutputStream out) throws IOException {
        writeBackup(selection, out).forEach(warning -> LOG.warn("{}", warning));
    }

    private List<String> writeBackup(GroupSelection selection, OutputStream out) throws IOException {
        HostBackups backup = new HostBackups(calls, nonces.get());
        backup.write(selection, out);
        return backup.warnings();
    }

    /** Writes a backup of one group, which may be a shard, in the format of {@link Raft#backup}. See {@link #backup}. */
    public void backupGroup(String name, OutputStream out) throws IOException {
        new HostBackups(calls, nonces.get()).writeGroup(name, out);
    }

    /**
     * Removes a host from all groups and then from the cluster, as {@link RaftHost#remove}. May take nine times the {@link
     * Builder#requestTimeout}, which allows for 256 replicas.
     */
    public CompletableFuture<@Nullable Void> remove(long hostId) {
        return rootRequests.sendVoid(new RemoveTask(hostId), removalTimeout());
    }

    private Duration removalTimeout() {
        return RootRules.removalTimeout(rootRequests.timeout(), CatalogueState.MAX_REPLICAS);
    }

    /**
     * Removes a host whose files are gone for good. Unlike {@link #remove}, it does not wait for groups that cannot change their
     * members at present; they give the host up when they run again. Refused if the host answers.
     */
    public CompletableFuture<@Nullable Void> removeLost(long hostId) {
        return rootRequests.sendVoid(new RemoveLostTask(hostId));
    }

    /** Closes this client and those of its groups. Requests that are under way fail, and may be done or not. */
    @Override
    public void close() {
        calls.close();
        groups.close();
    }
}
