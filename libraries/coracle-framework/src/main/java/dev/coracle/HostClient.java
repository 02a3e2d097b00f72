package dev.coracle;

import dev.coracle.effects.EffectsControl;
import dev.coracle.effects.GapReport;
import dev.coracle.effects.LastEvent;
import dev.coracle.internal.foundation.application.ExceptionCatchingRequestObserver;
import dev.coracle.internal.foundation.base.AddressValidator;
import dev.coracle.internal.foundation.base.ApplicationKindCompatibility;
import dev.coracle.internal.foundation.base.FrameworkLogging;
import dev.coracle.internal.foundation.base.GroupNames;
import dev.coracle.internal.foundation.records.SchemaChanges;
import dev.coracle.internal.foundation.settings.PendingBytesDefault;
import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.hosts.backup.BackupGroupFilter;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueState;
import dev.coracle.internal.hosts.client.GroupRouteCache;
import dev.coracle.internal.hosts.client.HostBackupDownloader;
import dev.coracle.internal.hosts.client.HostStatusClient;
import dev.coracle.internal.hosts.client.HostedGroupAdminClient;
import dev.coracle.internal.hosts.client.OnlineRestoreClient;
import dev.coracle.internal.hosts.client.PlacementClient;
import dev.coracle.internal.hosts.root.RootGroupMembershipPolicy;
import dev.coracle.internal.management.client.ClientRequestRouteProvider;
import dev.coracle.internal.management.client.MemberAdminClient;
import dev.coracle.internal.management.client.VersionRequirementClient;
import dev.coracle.internal.management.membership.RemoveLostHostTask;
import dev.coracle.internal.management.membership.RemoveMemberTask;
import dev.coracle.internal.requests.retry.PendingRequestTracker;
import dev.coracle.internal.requests.rpc.ClusterIdentity;
import dev.coracle.transport.tcp.TlsCredentials;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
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
 * A client for using and administering the groups of a cluster of {@link RaftHost}s from another process. Given the
 * address of one host, it finds each group and its leader automatically. It opens one connection per host, regardless
 * of the number of groups. This class is thread-safe.
 *
 * <pre>{@code
 * try (HostClient hosts = HostClient.builder()
 *         .addresses("10.0.0.1:60061", "10.0.0.2:60061")
 *         .tlsFile(Path.of("cluster.pem"))
 *         .open()) {
 *     long items = hosts.shards("carts", COUNTER).of("alice").propose(1L).join();
 * }
 * }</pre>
 *
 * <p>Once the client has reached a cluster, it never switches to a different one. Requests to one group are not delayed
 * if another group is overloaded or hangs, or if another group's codec blocks. If the hosts use
 * {@link RaftHostBuilder#certificateRoles}, all methods except {@link #client}, {@link #shards} and {@link #members}
 * require an administrator's certificate.
 */
public final class HostClient implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(FrameworkLogging.NAME);
    private static final long MAX_OPERATOR_BYTES = 1 << 20;
    private static final Pattern SHARD_NUMBER = Pattern.compile("/\\d{1,9}$");

    /** A builder for a {@link HostClient}. Only the addresses are required. */
    public static final class Builder {
        private final List<String> addresses = new ArrayList<>();
        private String clusterName = "";
        private @Nullable TlsCredentials credentials;
        private @Nullable Executor callbackExecutor;
        private @Nullable RequestObserver requestObserver;
        private Duration requestTimeout = Duration.ofSeconds(5);
        private boolean repeatLostQueries = true;
        private Set<String> acceptedShapes = Set.of();

        /** The limit that the application has set, or 0. */
        private long maxPendingBytes;

        private Builder() {}

        /**
         * Adds the {@code host:port} addresses of hosts. One reachable host is enough, because the client discovers the
         * others from it.
         *
         * @throws IllegalArgumentException if an address is invalid
         */
        public Builder addresses(String... values) {
            return addresses(List.of(values));
        }

        /**
         * Adds a list of {@code host:port} addresses of hosts. One reachable host is enough, because the client
         * discovers the others from it.
         *
         * @throws IllegalArgumentException if an address is invalid
         */
        public Builder addresses(List<String> values) {
            values.forEach(value -> AddressValidator.require("addresses", value, 1));
            addresses.addAll(values);
            return this;
        }

        /**
         * Restricts the client to hosts with the given {@link RaftHost#clusterName}. By default, the client uses the
         * first cluster that has a leader.
         *
         * @throws IllegalArgumentException if the name is blank
         */
        public Builder clusterName(String value) {
            clusterName = ClusterIdentity.requireName(value);
            return this;
        }

        /** Sets the TLS credentials for connections to the hosts. They are required if the hosts use TLS. */
        public Builder tls(TlsCredentials value) {
            credentials = Objects.requireNonNull(value, "tls");
            return this;
        }

        /**
         * Enables mutual TLS with the file that all hosts and clients share, as written by {@code coracle tls init}. The
         * file is reloaded when it changes.
         *
         * @throws IllegalArgumentException if the file cannot be loaded
         */
        public Builder tlsFile(Path file) {
            return tls(TlsFiles.shared(file).channel());
        }

        /** Sets the timeout for requests that do not specify their own. Must be positive. The default is 5 seconds. */
        public Builder requestTimeout(Duration value) {
            if (value.compareTo(Duration.ZERO) <= 0) {
                throw new IllegalArgumentException("requestTimeout: " + value + " must be greater than 0");
            }
            requestTimeout = value;
            return this;
        }

        /**
         * Sets whether a query is retried on the next leader if the first leader fails before it responds. The default
         * is true.
         *
         * @see RaftClient.Builder#repeatLostQueries
         */
        public Builder repeatLostQueries(boolean value) {
            repeatLostQueries = value;
            return this;
        }

        /**
         * Accepts incompatible differences between the records of any group type and those of the hosts, in addition to
         * those that {@link GroupType#acceptCodecShape} accepts.
         *
         * @see RaftClient.Builder#acceptCodecShape
         */
        public Builder acceptCodecShape(String shapeId) {
            acceptedShapes = SchemaChanges.parseIds(Objects.requireNonNull(shapeId, "shapeId"));
            return this;
        }

        /**
         * Sets the executor that runs the callbacks of returned futures. By default, callbacks run on Coracle's own
         * threads.
         *
         * @see RaftBuilder#callbackExecutor
         */
        public Builder callbackExecutor(Executor value) {
            callbackExecutor = Objects.requireNonNull(value, "callbackExecutor");
            return this;
        }

        /**
         * Sets an observer that is notified of each command and query, for example for tracing. By default there is
         * none.
         */
        public Builder requestObserver(RequestObserver value) {
            requestObserver = new ExceptionCatchingRequestObserver(value);
            return this;
        }

        /**
         * Sets the maximum total size, in bytes, of in-flight requests to all groups. The default is an eighth of the
         * heap, and at most 64 MiB. A single group may use up to a quarter of what the other groups have left free.
         *
         * <p>The effective limit is never less than 16 times the largest {@link GroupType#maxEntryBytes} of the groups
         * in use.
         */
        public Builder maxPendingBytes(long value) {
            if (value <= 0) {
                throw new IllegalArgumentException("maxPendingBytes: " + value + " must be greater than 0");
            }
            maxPendingBytes = value;
            return this;
        }

        /**
         * Creates the client. It does not contact any host until the first request.
         *
         * @throws IllegalArgumentException if no address was set
         */
        public HostClient open() {
            return open(World.real());
        }

        HostClient open(World world) {
            if (addresses.isEmpty()) {
                throw new IllegalArgumentException("addresses: there must be at least one");
            }
            return new HostClient(this, world);
        }
    }

    private final ClientRequestRouteProvider root;

    private final PendingRequestTracker rootRequests;
    private final MemberAdminClient calls;
    private final boolean usesTls;
    private final GroupRouteCache groups;
    private final HostedGroupAdminClient administration;
    private final PlacementClient placement;
    private final Supplier<Long> nonces;
    private final World world;
    private final Set<String> acceptedShapes;
    private final Map<String, CachedShardClients> knownShards = new ConcurrentHashMap<>();

    private HostClient(Builder builder, World world) {
        acceptedShapes = builder.acceptedShapes;
        usesTls = builder.credentials != null;
        Caller caller = world.networks().caller(builder.credentials, ApplicationKindCompatibility.HOST);
        World.Worker worker = world.threads().worker("coracle-client");
        Duration timeout = builder.requestTimeout;
        root = new ClientRequestRouteProvider(
                new ClientRequestRouteProvider.Options(
                        builder.addresses, builder.clusterName, builder.repeatLostQueries, builder.callbackExecutor),
                world,
                caller,
                worker);
        rootRequests = new PendingRequestTracker(root, MAX_OPERATOR_BYTES, timeout);
        calls = new MemberAdminClient(root.cluster(), caller, worker, root, timeout);
        // The budget grows when a group with larger commands is first used.
        long maxPendingBytes = builder.maxPendingBytes > 0
                ? builder.maxPendingBytes
                : PendingBytesDefault.of(world.threads().heap(), 0);
        groups = new GroupRouteCache(root, caller, worker, maxPendingBytes, timeout, builder.requestObserver);
        administration = new HostedGroupAdminClient(calls, groups, caller);
        placement = new PlacementClient(calls);
        nonces = world.random()::nextLong;
        this.world = world;
    }

    /** Returns a new builder for a host client. */
    public static Builder builder() {
        return new Builder();
    }

    /**
     * Returns a client for one group or shard. This method sends no request; if no group matches the given name and
     * type, the first request fails as {@code REFUSED}. The returned client is closed together with this client, so
     * closing it directly has no effect. Its {@link RaftClient#members} are the hosts of the group's replicas.
     *
     * <p>Once the client has found its group, it stays bound to that group. If the group is deleted and created again,
     * requests fail; call this method again to reach the new group.
     *
     * @throws IllegalArgumentException if the name is not a valid group name
     */
    public <C, R extends @Nullable Object> RaftClient<C, R> client(String name, GroupType<C, R, ?> type) {
        GroupNames.require("name", SHARD_NUMBER.matcher(name).replaceFirst(""));
        return clientOf(groups.group(name, type.settings(), type.clientSchema().accepting(acceptedShapes)), type);
    }

    /**
     * Returns the {@linkplain #client clients} for a set of shards. The first call for a name blocks for up to
     * {@link Builder#requestTimeout} while it asks a host for the number of shards.
     *
     * @throws IllegalArgumentException if the name is not a valid name for a set of shards
     * @throws RaftException if no set of shards matches the given name and type, or no host responds in time
     */
    @SuppressWarnings("unchecked") // The cast is safe, because the cached shards have the same group type.
    public <C, R extends @Nullable Object> Shards<C, R> shards(String name, GroupType<C, R, ?> type) {
        CachedShardClients known = knownShards.get(name);
        if (known != null && known.isDeleted().getAsBoolean()) {
            // At least one of the cached shards has been deleted. Shards are deleted together, so remove them all from
            // the cache.
            forget(name);
        } else if (known != null && known.type().equals(type)) {
            return (Shards<C, R>) known.shards();
        }
        int count = groups.countShards(GroupNames.require("name", name), type.settings());
        List<GroupRouteCache.Group> ways = new ArrayList<>();
        Shards<C, R> shards = new Shards<>(name, count, shard -> {
            GroupRouteCache.Group way = groups.shard(
                    shard, type.settings(), name, count, type.clientSchema().accepting(acceptedShapes));
            ways.add(way);
            return clientOf(way, type);
        });
        knownShards.put(
                name,
                new CachedShardClients(type, shards, () -> ways.stream().anyMatch(GroupRouteCache.Group::isDeleted)));
        return shards;
    }

    private <C, R extends @Nullable Object> RaftClient<C, R> clientOf(
            GroupRouteCache.Group group, GroupType<C, R, ?> type) {
        return new RaftClient<>(
                type.settings(),
                group.requests(),
                group.gate(),
                nonces,
                calls::checkAdministrator,
                group::members,
                calls::attributes);
    }

    /**
     * Creates a group of the given type, as described for {@link RaftHost#create}. The request is safe to retry.
     *
     * @return a future that completes when the group has been created, or fails with an {@link IOException} that gives
     *     the reason
     */
    public CompletableFuture<@Nullable Void> create(String name, GroupType<?, ?, ?> type) {
        return create(name, type.name());
    }

    /**
     * Creates a group of the type with the given {@linkplain GroupType#name name}, as described for
     * {@link RaftHost#create}. The request is safe to retry.
     *
     * @return a future that completes when the group has been created, or fails with an {@link IOException} that gives
     *     the reason
     */
    public CompletableFuture<@Nullable Void> create(String name, String type) {
        return placement
                .create(GroupNames.require("name", name), GroupNames.require("type", type))
                .whenComplete((done, error) -> forget(name));
    }

    /**
     * Deletes a group or a set of shards, as described for {@link RaftHost#delete}. The request is safe to retry.
     *
     * @return a future that completes with true if the group existed, or fails with an {@link IOException} that gives
     *     the reason
     */
    public CompletableFuture<Boolean> delete(String name) {
        return placement
                .delete(name, true)
                .whenComplete((found, error) -> forget(name))
                .thenApply(DeletionReport::existed);
    }

    /**
     * Deletes a group or a set of shards like {@link #delete}, but <b>discards the events and messages that cannot be
     * delivered</b>. Reports them, and the pending timers that were deleted with the group.
     *
     * @return a future that completes with a report of the events, messages and timers that were discarded
     */
    public CompletableFuture<DeletionReport> deleteAndReport(String name) {
        return placement.delete(name, false).whenComplete((found, error) -> forget(name));
    }

    private void forget(String name) {
        groups.forget(name);
        knownShards.remove(name);
    }

    /**
     * Replaces a host's stopped replica of a group with a fresh copy from the other replicas, as described for
     * {@link RaftHost#repair}. If that is not possible, the returned future fails with an {@link IOException} that
     * gives the reason.
     */
    public CompletableFuture<@Nullable Void> repair(String group, long hostId) {
        return administration.repair(group, hostId);
    }

    /**
     * Reports how {@link #recover} would rebuild a group that has lost its majority, without changing anything.
     *
     * @return a future that completes with what a recovery would do now, or fails with the reason why it would be
     *     refused
     */
    public CompletableFuture<GroupRecovery> planRecovery(String group) {
        return placement.recover(group, true, last -> {});
    }

    /**
     * Rebuilds a group from its most up-to-date surviving replica, after the group has permanently lost its majority.
     * <b>Acknowledged commands may be lost.</b> Other groups keep serving, and the group's clients keep working.
     * The group's events and tasks wait until {@link EffectsControl#releasePublishers} is called.
     *
     * <p>Recovery is allowed only if the surviving replicas cannot form a majority. A replica counts as lost if it is
     * damaged, or if its host has been {@linkplain #removeLost removed}.
     *
     * @return a future that completes with a description of the recovery, or fails with an {@link IOException} if
     *     recovery is not allowed
     */
    public CompletableFuture<GroupRecovery> recover(String group) {
        return recover(group, last -> {});
    }

    /**
     * Rebuilds a group that has lost its majority, as {@link #recover(String)} does. Also reports the last emitted
     * event that survived the recovery. <b>Acknowledged commands may be lost.</b>
     *
     * @param onLastEvent receives that event before the future completes. It is not called if the group uses no events,
     *     messages or timers
     * @return a future that completes with a description of the recovery
     */
    public CompletableFuture<GroupRecovery> recover(String group, Consumer<LastEvent> onLastEvent) {
        return placement.recover(group, false, Objects.requireNonNull(onLastEvent, "onLastEvent"));
    }

    /**
     * Atomically restores groups from a backup into this running cluster, and blocks until they are running. Each group
     * starts with one replica, and its other replicas are added afterward. Client sessions and Raft terms are handled
     * as described for {@link StoppedHost#restore}.
     *
     * @return the names of the restored groups
     * @throws IOException if reading fails, the backup is invalid, or the hosts refuse the restore
     */
    public List<String> restore(GroupRestore restore) throws IOException {
        List<String> names = restore.run(new OnlineRestoreClient(calls, rootRequests, world));
        names.stream().map(GroupNames::setOf).distinct().forEach(this::forget);
        return names;
    }

    /**
     * Lists the hosts and their roles in the cluster.
     *
     * @return a future that completes with the hosts, or fails with an {@link IOException} if no host responds
     */
    public CompletableFuture<List<Member>> members() {
        return calls.members();
    }

    /**
     * Queries one arbitrary host for the status of its groups. Groups that run only on other hosts are not included.
     *
     * @return a future that completes with the status, or fails with an {@link IOException} if no host responds or the
     *     host refuses
     */
    public CompletableFuture<HostStatus> status() {
        return new HostStatusClient(calls).hostStatus();
    }

    /**
     * Queries the given host for the status of its groups.
     *
     * @param host one of the {@link #members}
     * @return a future that completes with the status, or fails with an {@link IOException} if the host does not
     *     respond or refuses
     */
    public CompletableFuture<HostStatus> status(Member host) {
        return new HostStatusClient(calls).hostStatus(host.address());
    }

    /**
     * Queries which hosts run each group, and which replicas are being moved.
     *
     * @return a future that completes with the placement, or fails with an {@link IOException} if no host responds or
     *     the host refuses
     */
    public CompletableFuture<PlacementStatus> placement() {
        return placement.status();
    }

    /**
     * Starts moving a group's replica from one host to another. The group's type must set {@link GroupType#replicas}.
     * Use {@link #placement} to see when the move has finished. Unless moves are {@linkplain #pauseMoves paused},
     * automatic rebalancing may move replicas again afterward.
     *
     * @return a future that completes when the move has started, or fails with an {@link IOException} that gives the
     *     reason
     */
    public CompletableFuture<@Nullable Void> move(String group, long fromHostId, long toHostId) {
        return placement.move(group, fromHostId, toHostId);
    }

    /**
     * Cancels and reverts the replica move that is in progress for a group. For the next 120 election timeouts, the
     * group gets no replica on the host that was the move's target. If the group needs a new replica in that time,
     * another host is chosen.
     *
     * <p>If the move cannot be canceled, the returned future fails with an {@link IOException} that gives the reason.
     */
    public CompletableFuture<@Nullable Void> cancelMove(String group) {
        return placement.cancelMove(group);
    }

    /**
     * Pauses automatic rebalancing, so that the hosts neither start nor revert replica moves until {@link #resumeMoves}
     * is called. Moves in progress continue, and groups with too few replicas still get new ones. The
     * {@linkplain RaftHostBuilder#removeLostAfter automatic removal} of hosts is suspended too.
     *
     * @return a future that completes when rebalancing is paused, or fails with an {@link IOException} that gives the
     *     reason
     */
    public CompletableFuture<@Nullable Void> pauseMoves() {
        return placement.setPaused(true);
    }

    /**
     * Resumes automatic rebalancing of replicas after {@link #pauseMoves}.
     *
     * @return a future that completes when rebalancing is enabled again
     */
    public CompletableFuture<@Nullable Void> resumeMoves() {
        return placement.setPaused(false);
    }

    /**
     * Demotes a host to a learner and moves its replicas to the other hosts. The host remains a member, and receives
     * replicas again if it is {@linkplain MemberChanges#promote promoted}. The request is refused if the other hosts do
     * not have enough capacity.
     *
     * <p>The request has the same timeout as {@link #remove}. If the request times out, the moves continue, and it is
     * safe to retry.
     *
     * @return a future that completes when all replicas have moved
     */
    public CompletableFuture<@Nullable Void> drain(long hostId) {
        return rootRequests.sendVoid(MemberChanges.none().demote(hostId).task(), removalTimeout());
    }

    /**
     * Checks whether the given host can be stopped now without any group losing its majority, as described for
     * {@link RaftHost#canStop}.
     *
     * @return a future that completes with the verdict, or fails with an {@link IOException} if no host responds
     */
    public CompletableFuture<StopCheck> canStop(long hostId) {
        return new HostStatusClient(calls).canStop(hostId);
    }

    /**
     * Makes a group's replica on the given host take a snapshot, as described for {@link ClusterClient#snapshot}.
     *
     * @return a future that completes with the last log index that the snapshot covers, or fails with an
     *     {@link IOException} if the replica does not exist or is not running
     */
    public CompletableFuture<Long> snapshot(String group, long hostId) {
        return administration.snapshot(group, hostId);
    }

    /**
     * Checks that all replicas of a group have the same state, as described for {@link Raft#verify}.
     *
     * @param timeout the maximum time to wait, greater than 0
     * @return a future that completes with the result of the comparison, in which replicas are identified by host ID
     */
    public CompletableFuture<Verification> verify(String group, Duration timeout) {
        return administration.verify(group, timeout);
    }

    /**
     * Sets a new minimum for the versions that may run in the cluster. The minimum can apply to Coracle's data format
     * version (format level), to the application version, or to both. <b>Afterward, hosts with older versions cannot
     * start.</b> The request is safe to retry.
     *
     * @param level the format level to require, or 0 to leave it unchanged
     * @param applicationVersion the application version to require, or 0 to leave it unchanged
     * @return a future that completes when the requirement is in effect, or fails with a {@link RaftException} if any
     *     host is unreachable or runs an older version
     * @throws IllegalArgumentException if the level is unknown, or both arguments are 0
     * @see EntryInfo#requiredApplicationVersion
     */
    public CompletableFuture<@Nullable Void> require(int level, int applicationVersion) {
        return new VersionRequirementClient(rootRequests, calls, usesTls).require(level, applicationVersion);
    }

    /**
     * Returns the administrative operations for the pending events, timers and messages of a group, such as
     * {@code accounts/3}. The operations fail with an {@link IOException} if the group does not exist.
     */
    public EffectsControl effects(String group) {
        return administration.effects(group);
    }

    /**
     * Finds message gaps: pairs of groups in which the sender and the recipient disagree about which messages have been
     * delivered. A gap can arise when one of the two groups is restored from a backup or recovered.
     *
     * @return a future that completes with the gaps, or fails with an {@link IOException} if no majority of the hosts
     *     is available
     */
    public CompletableFuture<GapReport> gaps() {
        return placement.gaps(false);
    }

    /**
     * Resumes message delivery between all groups for which it has stopped because of a gap. Such {@link #gaps} arise
     * when, after a restore or recovery, two groups disagree about which messages have been delivered.
     * {@linkplain EffectsControl#acceptGap Accepting} a gap does not resend lost messages. If the returned report lists
     * problems, call this method again.
     *
     * @return a future that completes with a report of the accepted gaps
     */
    public CompletableFuture<GapReport> acceptGaps() {
        return placement.gaps(true);
    }

    /**
     * Transfers a group's leadership to its replica on the given host. A shard of entities first lets its running tasks
     * finish, and that time does not count toward the request timeout.
     *
     * @return a future that completes when that replica is the leader
     */
    public CompletableFuture<@Nullable Void> transferLeadership(String group, long hostId) {
        return administration.transferLeadership(group, hostId);
    }

    /**
     * Restarts a group's stopped replica on the given host, as described for {@link RaftHost#restart}. Restoring the
     * replica's state may take up to an hour.
     *
     * @return a future that completes when the replica has started, or fails with an {@link IOException} that gives the
     *     reason
     */
    public CompletableFuture<@Nullable Void> restart(String group, long hostId) {
        return administration.restart(group, hostId);
    }

    /**
     * Distributes the leadership of the groups evenly across the hosts. A transfer that is waiting for the running
     * tasks of entities is counted, but may complete after the returned future.
     *
     * @return a future that completes with the number of leadership transfers, or fails with an {@link IOException} if
     *     no host responds or a transfer fails
     */
    public CompletableFuture<Integer> balanceLeaders() {
        return placement.balanceLeaders();
    }

    /**
     * Writes a backup of all groups to a stream, in the format of {@link RaftHost#backup}, and blocks until it is
     * complete. Each group is read from the first responding host that runs it, with the timeouts of
     * {@link ClusterClient#backup}.
     *
     * <p>If no majority of the hosts is available, the backup may be missing some groups, and this method logs a
     * warning. To receive such warnings as a list, use {@link #backupMatching}.
     *
     * @param out the stream to write to, which is not closed
     * @throws IOException if writing fails or a group cannot be backed up
     */
    public void backup(OutputStream out) throws IOException {
        backup(BackupGroupFilter.matching(group -> true), out);
    }

    /**
     * Writes a backup of the groups whose names match a predicate, including groups that are created during the backup.
     * The format is that of {@link RaftHost#backup}.
     *
     * <p>If no majority of the hosts is available, the list of groups may be outdated. The backup is still written, and
     * the first returned warning reports this. Further warnings name groups that are missing from the backup although
     * they exchange messages with groups in it.
     *
     * @return the warnings, or an empty list if a majority of the hosts is available
     * @throws IOException if writing fails or a group cannot be backed up
     */
    public List<String> backupMatching(Predicate<String> wanted, OutputStream out) throws IOException {
        return writeBackup(BackupGroupFilter.matching(wanted), out);
    }

    /**
     * Writes a backup of the named groups in the format of {@link RaftHost#backup}. Use this method, for example, to
     * leave out a group that has stopped. To restore a set of shards later, all its shards are needed, but they may
     * come from different backups.
     *
     * @throws IllegalArgumentException if one of the groups does not exist
     * @throws IOException if writing fails or a group cannot be backed up
     */
    public void backup(Collection<String> groups, OutputStream out) throws IOException {
        backup(BackupGroupFilter.of(groups), out);
    }

    void backup(BackupGroupFilter selection, OutputStream out) throws IOException {
        writeBackup(selection, out).forEach(warning -> LOG.warn("{}", warning));
    }

    private List<String> writeBackup(BackupGroupFilter selection, OutputStream out) throws IOException {
        HostBackupDownloader backup = new HostBackupDownloader(calls, nonces.get());
        backup.write(selection, out);
        return backup.warnings();
    }

    /**
     * Writes a backup of one group or shard to a stream, in the format of {@link Raft#backup}, and blocks until it is
     * complete.
     *
     * @throws IOException if writing fails or the group cannot be backed up
     */
    public void backupGroup(String name, OutputStream out) throws IOException {
        new HostBackupDownloader(calls, nonces.get()).writeGroup(name, out);
    }

    /**
     * Removes a host from all groups and then from the cluster, as described for {@link RaftHost#remove}. The timeout
     * is nine times {@link Builder#requestTimeout}, so that there is enough time to remove a host with 256 replicas.
     *
     * @return a future that completes when the host has been removed
     */
    public CompletableFuture<@Nullable Void> remove(long hostId) {
        return rootRequests.sendVoid(new RemoveMemberTask(hostId), removalTimeout());
    }

    private Duration removalTimeout() {
        return RootGroupMembershipPolicy.removalTimeout(rootRequests.timeout(), GroupCatalogueState.MAX_REPLICAS);
    }

    /**
     * Removes a host whose data is permanently lost. Unlike {@link #remove}, this method does not wait for groups that
     * currently cannot change their membership; they drop the host when they are available again. The request is
     * refused if the host still responds.
     *
     * @return a future that completes when the host has been removed
     */
    public CompletableFuture<@Nullable Void> removeLost(long hostId) {
        return rootRequests.sendVoid(new RemoveLostHostTask(hostId));
    }

    /**
     * Closes this client and all group clients obtained from it. Requests that are in flight fail, and may or may not
     * have taken effect.
     */
    @Override
    public void close() {
        calls.close();
        groups.close();
    }
}
