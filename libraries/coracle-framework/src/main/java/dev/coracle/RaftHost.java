package dev.coracle;

import dev.coracle.internal.access.GroupService;
import dev.coracle.internal.assembly.member.RaftMemberComponents;
import dev.coracle.internal.foundation.base.GroupNames;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.settings.GroupTypeSettings;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.hosts.GroupDeclarations;
import dev.coracle.internal.hosts.RunningHost;
import dev.coracle.internal.hosts.backup.BackupGroupFilter;
import dev.coracle.internal.hosts.backup.HostBackupHeader;
import dev.coracle.internal.hosts.catalogue.GroupCatalogue;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueState;
import dev.coracle.internal.hosts.catalogue.GroupMetadata;
import dev.coracle.internal.hosts.replicas.GroupClientDependencies;
import dev.coracle.internal.hosts.replicas.ReplicaLifecycleManager;
import dev.coracle.internal.hosts.replicas.UncreatedReplicaPlaceholder;
import dev.coracle.internal.hosts.root.RootGroupMembershipPolicy;
import dev.coracle.internal.management.membership.RemoveMemberTask;
import dev.coracle.internal.requests.retry.PendingRequestTracker;
import dev.coracle.node.StorageException;
import dev.coracle.node.transport.HostPort;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A process that runs replicas of many Raft groups (multi-Raft), which share one port, one write-ahead log and a few
 * threads. Each group has its own leader and state machine, and has a replica on every host or on a
 * {@linkplain GroupType#replicas configured number} of hosts. Operations are not atomic across groups. This class is
 * thread-safe.
 *
 * <pre>{@code
 * try (RaftHost host = RaftHost.builder()
 *         .raftAddress("127.0.0.1:60061")
 *         .dataDirectory(Path.of("data"))
 *         .shards("carts", COUNTER, 64)
 *         .start()) {
 *     long items = host.shards("carts", COUNTER).of("alice").propose(1L).join();
 * }
 * }</pre>
 *
 * <p>A failing state machine stops only its own replica, whereas a failure of the shared log stops the host.
 * {@link StateMachine#apply} must not block on a request to any group of its host; doing so throws
 * {@link IllegalStateException}.
 */
public final class RaftHost implements AutoCloseable {
    private final RunningHost host;
    private final Raft<?, ?, ?> root;
    private final GroupDeclarations declarations;
    private final World world;

    /** The clients of each set of shards by name, created on first use. */
    private final Map<String, CachedShardClients> shards = new ConcurrentHashMap<>();

    RaftHost(RunningHost host, Raft<?, ?, ?> root, GroupDeclarations declarations, World world) {
        this.world = world;
        this.host = host;
        this.root = root;
        this.declarations = declarations;
    }

    /** Returns a new builder for a host. */
    public static RaftHostBuilder builder() {
        return new RaftHostBuilder();
    }

    /**
     * Returns a client for one group or shard. The client sends requests to this host's replica if that replica is
     * running, and to other hosts otherwise. The client is closed together with this host, so closing it directly has
     * no effect. If the group is deleted, the client fails permanently.
     *
     * @throws IllegalArgumentException if the group is unknown to this host, or has a different type
     */
    @SuppressWarnings("unchecked") // The cast is safe, because lifecycle() checks the group's type.
    public <C, R extends @Nullable Object> RaftClient<C, R> client(String name, GroupType<C, R, ?> type) {
        ReplicaLifecycleManager lifecycle = lifecycle(name, type);
        return (RaftClient<C, R>) lifecycle.clients().client(() -> {
            GroupClientDependencies client = host.replicas().newClient(lifecycle, type.settings(), type.clientSchema());
            return new RaftClient<>(
                    type.settings().withAddsNoEffectsOf(declarations.typeOf(name, type.settings())),
                    client.requests(),
                    client.gate(),
                    client::nonce,
                    () -> CompletableFuture.completedFuture(true),
                    root::members,
                    root::attributes);
        });
    }

    /**
     * Returns the {@linkplain #client clients} for a set of shards, from which a shard is selected by key.
     *
     * @throws IllegalArgumentException if this host has not declared these shards with this type
     */
    @SuppressWarnings("unchecked") // The cast is safe, because requireType() checks the type.
    public <C, R extends @Nullable Object> Shards<C, R> shards(String name, GroupType<C, R, ?> type) {
        GroupDeclarations.Declared declared = declarations.named(name);
        if (declared == null || declared.shards() == 0) {
            throw new IllegalArgumentException(
                    "shards: \"" + name + "\" is not declared as a set of shards; this host declares " + declarations);
        }
        requireType(name, declared.type().name(), type);
        CachedShardClients known = shards.get(name);
        if (known == null || known.isDeleted().getAsBoolean()) {
            // Look up the shards' lifecycle managers first, and then create the clients. The cache asks the managers
            // whether a shard has been deleted. In the opposite order, a shard that is deleted and re-created between
            // the two steps would leave the cache with the old client but the new manager, so the deletion would go
            // unnoticed.
            List<ReplicaLifecycleManager> lifecycles = GroupNames.ofSet(name, declared.shards()).stream()
                    .map(this::lifecycle)
                    .toList();
            known = new CachedShardClients(
                    type,
                    new Shards<>(name, declared.shards(), group -> client(group, type)),
                    () -> lifecycles.stream().anyMatch(ReplicaLifecycleManager::isDeleted));
            shards.put(name, known);
        }
        return (Shards<C, R>) known.shards();
    }

    /**
     * Returns this host's replica of a group, or an empty optional if the replica is not running. Use the replica for
     * local reads, snapshots and leadership operations.
     *
     * <p>The hosts manage the group's membership, so the replica refuses {@link Raft#leave}, {@link Raft#remove} and
     * {@link Raft#change}. Calling {@link Raft#close} on the replica stops it until {@link #restart} is called.
     *
     * @throws IllegalArgumentException if the group is unknown to this host, or has a different type
     */
    @SuppressWarnings("unchecked") // The cast is safe, because lifecycle() checks the group's type.
    public <C, R extends @Nullable Object, S extends StateMachine<C, R>> Optional<Raft<C, R, S>> replica(
            String name, GroupType<C, R, S> type) {
        return Optional.ofNullable(
                        (RaftMemberComponents<C, R, S>) lifecycle(name, type).running())
                .map(engine -> new Raft<>(engine, true));
    }

    /**
     * Returns a placeholder for this host's replica of a group that does not exist yet. A placeholder is available only
     * while too few hosts know the group's type for the group to be created. In all other cases, returns an empty
     * optional. The placeholder lets an application finish starting during a rolling upgrade that introduces the type.
     *
     * <p>Requests to the placeholder fail with {@code NO_LEADER} until the replica is running. After that, the
     * placeholder delegates to the replica.
     *
     * @throws IllegalArgumentException if the group is unknown to this host, or has a different type
     */
    public <C, R extends @Nullable Object, S extends StateMachine<C, R>> Optional<Raft<C, R, S>> pendingReplica(
            String name, GroupType<C, R, S> type) {
        ReplicaLifecycleManager lifecycle = lifecycle(name, type);
        return host.awaitsOtherHosts(lifecycle)
                ? Optional.of(new Raft<>(new UncreatedReplicaPlaceholder<C, R, S>(
                        lifecycle.whenRunning(), () -> lifecycle.status().whyNotRunning(), host.root())))
                : Optional.empty();
    }

    <C, R extends @Nullable Object, S extends StateMachine<C, R>> Optional<GroupService<C, R, S>> service(
            String name, GroupType<C, R, S> type) {
        return replica(name, type).map(replica -> serviceOf(replica.engine()));
    }

    static <C, R extends @Nullable Object, S extends StateMachine<C, R>> void startService(
            RaftMemberComponents<C, R, S> engine) {
        GroupService<C, R, S> service = serviceOf(engine);
        if (service != null) {
            service.start(new Raft<>(engine, true));
        }
    }

    @SuppressWarnings("unchecked") // The replica and its service share one GroupType, so the cast is safe.
    private static <C, R extends @Nullable Object, S extends StateMachine<C, R>> @Nullable
            GroupService<C, R, S> serviceOf(RaftMemberComponents<C, R, S> engine) {
        return (GroupService<C, R, S>) engine.settings().service;
    }

    /**
     * Creates a group at run time. If a group with this name and type exists, nothing changes, so the request is safe
     * to retry. If the hosts have declared a set of shards with this name, this method creates those shards instead of
     * a single group.
     *
     * @param name a group name, with the syntax described for {@link RaftHostBuilder#group}
     * @return a future that completes when the group accepts commands and is known to this host. The future fails with
     *     a {@link RaftException} if, for example, too few hosts have {@linkplain RaftHostBuilder#type registered} the
     *     type or have free capacity
     * @throws IllegalArgumentException if the name is not a valid group name
     */
    public CompletableFuture<@Nullable Void> create(String name, GroupType<?, ?, ?> type) {
        GroupNames.require("name", name);
        long deadlineNanos = requests().deadline(requests().timeout());
        return requests()
                .withoutResult(reply -> host.admin().creator().create(name, type.name(), deadlineNanos, reply));
    }

    /**
     * Deletes a group or a set of shards <b>with all its data</b>. The request fails with a {@link RaftException} as
     * long as any host declares the group in its {@link RaftHostBuilder}.
     *
     * <p>The group first stops accepting commands. It then has half of the request timeout to deliver its pending
     * events and messages. If any remain, the request times out, and you can retry it or call {@link #deleteAndReport}.
     * Timers and tasks are discarded with a warning, and so are the events and messages of an inactive copy, or of a
     * group that does not respond.
     *
     * <p>If unresponsive hosts still run the group, its name cannot be reused until those hosts return or are removed.
     *
     * @return a future that completes once no responsive host accepts commands for the group. Its value is true if the
     *     group existed
     */
    public CompletableFuture<Boolean> delete(String name) {
        return host.request((deadlineNanos, reply) -> host.admin()
                .deleter()
                .delete(
                        name,
                        true,
                        deadlineNanos,
                        ReplyCallbackFactory.onDone(reply, report -> reply.done(report.existed()))));
    }

    /**
     * Deletes a group or a set of shards like {@link #delete}, but <b>discards the events and messages that cannot be
     * delivered</b>. Reports them, and the pending timers that were deleted with the group.
     *
     * @return a future that completes with a report of the events, messages and timers that were discarded
     */
    public CompletableFuture<DeletionReport> deleteAndReport(String name) {
        return host.request((deadlineNanos, reply) -> host.admin().deleter().delete(name, false, deadlineNanos, reply));
    }

    /**
     * Replaces this host's stopped replica of a group with a fresh copy that has a new member ID. If the group's type
     * sets {@link GroupType#replicas}, the copy may be placed on a less loaded host.
     *
     * <p>The other replicas must form a majority, because this replica might otherwise hold the only copy of a command.
     * A replica that is still running can be repaired only if it has detected that it has diverged, meaning that it
     * computed different events, messages or timers for a command than the log records.
     *
     * @return a future that completes when the group has removed the old replica, or fails with a {@link RaftException}
     */
    public CompletableFuture<@Nullable Void> repair(String name) {
        long deadlineNanos = requests().deadline(requests().timeout());
        return requests().withoutResult(reply -> host.admin().repair().repair(name, deadlineNanos, reply));
    }

    /**
     * Restarts this host's stopped replica of a group with a new state machine. Has no effect if the replica is
     * running.
     *
     * @return a future that completes when the replica has restored its snapshot, or fails with a {@link RaftException}
     *     if it cannot start
     * @throws IllegalArgumentException if the group is unknown to this host
     */
    public CompletableFuture<@Nullable Void> restart(String name) {
        ReplicaLifecycleManager lifecycle = lifecycle(name);
        return requests().withoutResult(reply -> host.restart(lifecycle, reply));
    }

    /**
     * Returns a future that completes when all groups declared in the builder exist, and each of this host's replicas
     * knows a leader. The future fails after the given timeout. Stopped replicas are ignored, and so are groups whose
     * type too few hosts have, so that a rolling deployment can add a type.
     */
    public CompletableFuture<@Nullable Void> awaitLeaders(Duration timeout) {
        long deadlineNanos = requests().deadline(timeout);
        return requests().withoutResult(reply -> host.awaitLeaders(deadlineNanos, reply));
    }

    /**
     * Returns the status of this host and its groups, excluding groups that run only on other hosts. Blocks until each
     * replica has reported its status.
     */
    public HostStatus status() {
        return statusAsync().join();
    }

    /**
     * Returns a future that completes with the status of this host and its groups. This is the non-blocking form of
     * {@link #status()}.
     */
    public CompletableFuture<HostStatus> statusAsync() {
        return host.status(host.replicas().own(), groups -> new HostStatus(id(), members(), groups));
    }

    /**
     * Collects the {@link #status} of all hosts, which works even without a majority.
     *
     * @return a future that completes with the status of each host that responds within the request timeout, or within
     *     five seconds if that is shorter
     */
    public CompletableFuture<List<HostStatus>> statusOfAll() {
        return host.statusOfAll();
    }

    /**
     * Returns this host's status for one group, or an empty optional if the group is unknown or runs only on other
     * hosts.
     */
    public Optional<GroupStatus> status(String name) {
        return Optional.ofNullable(host.replicas().lifecycle(name))
                .filter(ReplicaLifecycleManager::concernsHost)
                .flatMap(lifecycle -> host.status(
                                List.of(lifecycle), groups -> groups.stream().findFirst())
                        .join());
    }

    /**
     * Returns a future that completes with this host's Raft status in the internal group that all hosts form. The
     * status also includes the warnings of this host's replicas.
     *
     * <p>After a start, the host becomes {@linkplain RaftStatus#isReady ready} when each of its replicas has caught up
     * and is a voter. The host does not wait for stopped replicas. It also stops waiting for a replica that is hung or
     * has no leader, once that replica has made no progress for six request timeouts. After the host has become ready,
     * a problem in a single group does not make it unready again.
     */
    public CompletableFuture<RaftStatus> memberStatus() {
        return root.statusAsync();
    }

    /**
     * Collects a status report from every host, as described for {@link Raft#reports}.
     *
     * @return a future that completes with the reports, sorted by host ID
     */
    public CompletableFuture<List<MemberReport>> reports() {
        return root.reports();
    }

    /**
     * Checks whether the given host can be stopped now, by asking all hosts whether every group could still commit
     * without it.
     *
     * @return a future that completes with the verdict within twice the {@link RaftHostBuilder#requestTimeout}
     */
    public CompletableFuture<StopCheck> canStop(long hostId) {
        return host.canStop(hostId);
    }

    /**
     * Returns all groups that exist in the cluster or are declared in this host's builder, as a map from group name to
     * type name. This method does not block.
     */
    public Map<String, String> groups() {
        return host.replicas().slots().stream()
                .collect(Collectors.toUnmodifiableMap(ReplicaLifecycleManager::name, ReplicaLifecycleManager::type));
    }

    /** Returns the names of the group types that this host has declared or registered. */
    public Set<String> types() {
        return Stream.concat(
                        declarations.all().stream().map(GroupDeclarations.Declared::type),
                        declarations.types().stream())
                .map(GroupTypeSettings::name)
                .collect(Collectors.toUnmodifiableSet());
    }

    /**
     * Returns the replicas that are running on this host, keyed by group name, for monitoring and administration. This
     * method does not block.
     */
    public Map<String, Raft<?, ?, ?>> replicas() {
        Map<String, Raft<?, ?, ?>> running = new TreeMap<>();
        for (ReplicaLifecycleManager lifecycle : host.replicas().own()) {
            RaftMemberComponents<?, ?, ?> engine = lifecycle.running();
            if (engine != null) {
                running.put(lifecycle.name(), new Raft<>(engine, true));
            }
        }
        return running;
    }

    /**
     * Returns this host's replica of a group of any type, for monitoring and administration, or an empty optional if
     * the replica is not running.
     *
     * @throws IllegalArgumentException if the group is unknown to this host
     */
    public Optional<Raft<?, ?, ?>> replica(String name) {
        RaftMemberComponents<?, ?, ?> engine = lifecycle(name).running();
        return engine == null ? Optional.empty() : Optional.of(new Raft<>(engine, true));
    }

    /**
     * Returns the earliest expiry time in this host's TLS certificate chain, or an empty optional if it is unknown or
     * TLS is not used.
     *
     * @see Raft#certificateExpiry
     */
    public Optional<Instant> certificateExpiry() {
        return root.certificateExpiry();
    }

    /**
     * Returns the time at which the last backup of all groups was completed, or an empty optional if no backup is
     * known.
     *
     * @see Raft#lastBackup
     */
    public Optional<Instant> lastBackup() {
        return root.lastBackup();
    }

    /** Returns the {@link RaftHostBuilder#applicationVersion} with which this host was started. */
    public int applicationVersion() {
        return root.applicationVersion();
    }

    /**
     * Returns the lowest application version among all hosts, as last heard by this host.
     *
     * @see Raft#lowestApplicationVersion
     */
    public int lowestApplicationVersion() {
        return root.lowestApplicationVersion();
    }

    Optional<RequestObserver> requestObserver() {
        return Optional.ofNullable(host.root().settings().requestObserver);
    }

    /**
     * Asks all hosts which groups they run, and which replicas are being moved.
     *
     * @return a future that completes with the placement of all groups
     */
    public CompletableFuture<PlacementStatus> placement() {
        return host.placement();
    }

    /**
     * Distributes the leadership of the groups evenly across the hosts that are not lagging. This also happens
     * automatically when a host starts or joins. A transfer that is waiting for the running tasks of entities is
     * counted, but may complete after the returned future.
     *
     * @return a future that completes with the number of leadership transfers
     */
    public CompletableFuture<Integer> balanceLeaders() {
        return host.balanceLeaders();
    }

    /**
     * Reports whether the application is running, rather than starting or stopping. While it is not running, this
     * host votes and replicates, but leads only if no host with a running application can. At shutdown, pass false
     * and wait for the result before closing resources that a leader uses. The Spring Boot starter does so automatically.
     *
     * <p>Once the application is running, this host takes over the leadership of its share of the groups.
     *
     * @return a future that never fails. If {@code running} is false, it completes when this host has handed over its
     *     leadership, or has found no host that can take over
     */
    public CompletableFuture<@Nullable Void> setApplicationRunning(boolean running) {
        return host.root().setApplicationRunning(running);
    }

    /**
     * Writes a backup of all groups to a stream for {@link StoppedHost#restore}, and blocks until it is complete. The
     * backup contains every command that was acknowledged before the call. After a restore, each message between groups
     * is delivered exactly once, even if groups were created, deleted or moved during the backup.
     *
     * <p>This method may fetch groups from other hosts. To back up a single group, call
     * {@link Raft#backup} on its {@link #replica}.
     *
     * @param out the stream to write to, which is not closed
     * @throws IOException if writing fails, or if a group cannot be fetched from another host
     * @throws StorageException if a snapshot cannot be read
     * @throws RaftException if the groups run on every host, and either a group has no leader or its replica on this
     *     host is not running
     */
    public void backup(OutputStream out) throws IOException, StorageException {
        backup(BackupGroupFilter.matching(group -> true), out);
    }

    /**
     * Writes a backup of the named groups in the format of {@link #backup(OutputStream)}. Use this method, for example,
     * to leave out a group that has stopped. To restore a set of shards later, all its shards are needed, but they may
     * come from different backups.
     *
     * @throws IllegalArgumentException if one of the groups does not exist
     */
    public void backup(Collection<String> groups, OutputStream out) throws IOException, StorageException {
        backup(BackupGroupFilter.of(groups), out);
    }

    private void backup(BackupGroupFilter selection, OutputStream out) throws IOException, StorageException {
        // If a selected group runs on only some of the hosts, take the backup through a client, which can fetch the
        // group from those hosts. Decide this from local information, because reading the cluster's list of groups may
        // fail.
        if (!host.root().node().hasStopped()
                && host.replicas().slots().stream()
                        .map(ReplicaLifecycleManager::metadata)
                        .anyMatch(group -> group != null
                                && group.assignment() != null
                                && selection.wanted().test(group.name()))) {
            backupByClient(selection, out);
            return;
        }
        GroupCatalogueState catalogue = readCatalogue();
        HostBackupHeader head = selection.headOf(catalogue);
        List<GroupMetadata> groups =
                head.groups().stream().map(catalogue::require).toList();
        boolean placed = groups.stream().anyMatch(group -> group.assignment() != null);
        boolean connected = host.replicas().hasEffects() && !selection.isSingle();
        if (!placed && (!connected || groups.size() == 1)) {
            groups.forEach(this::requireNotStopped);
        }
        backupByClient(selection, out);
    }

    private void backupByClient(BackupGroupFilter selection, OutputStream out) throws IOException {
        try (HostClient hosts = openClient()) {
            hosts.backup(selection, out);
        }
    }

    void startBackupSchedule() {
        host.root()
                .context()
                .backupScheduler()
                .ifPresent(scheduler ->
                        scheduler.start(() -> !readCatalogue().groups().isEmpty(), this::scheduledBackup));
    }

    /** Fetches the groups of stopped replicas from other hosts, because no other host takes scheduled backups. */
    private void scheduledBackup(OutputStream out) throws IOException, StorageException {
        if (host.replicas().slots().stream().anyMatch(replica -> replica.running() == null)) {
            backupByClient(BackupGroupFilter.matching(group -> true), out);
        } else {
            backup(out);
        }
    }

    private void requireNotStopped(GroupMetadata group) {
        ReplicaLifecycleManager lifecycle = host.replicas().lifecycle(group.name(), group.id());
        if (lifecycle != null && lifecycle.status().hasFailed()) {
            throw notRunning(group.name());
        }
    }

    /**
     * Opens a client that contacts this host first and uses this host's TLS certificate. Behind a port mapping, a host
     * may be unable to reach its advertised address, so the client also gets the listen address and the other hosts.
     */
    private HostClient openClient() {
        HostClient.Builder builder = HostClient.builder()
                .addresses(raftAddress())
                .requestTimeout(requests().timeout());
        HostPort listen = HostPort.parse(host.root().settings().raftAddress, "raftAddress");
        if (listen.port() != 0) {
            builder.addresses((listen.isWildcard() ? new HostPort("localhost", listen.port()) : listen).toString());
        }
        builder.addresses(members().stream()
                .map(Member::address)
                .filter(address -> !address.isEmpty())
                .toList());
        Optional.ofNullable(host.root().settings().channelCredentials).ifPresent(builder::tls);
        return builder.open(world);
    }

    private GroupCatalogueState readCatalogue() {
        return Raft.await(root.read(machine -> ((GroupCatalogue) machine).state()));
    }

    private static RaftException notRunning(String name) {
        return new RaftException(
                RaftException.Kind.STOPPED,
                RaftException.Certainty.NOT_DONE,
                null,
                "the replica of \"" + name
                        + "\" is not running on this host: back up another host, or use a HostClient. "
                        + HostBackupHeader.LEAVE_OUT,
                null);
    }

    /** Returns this host's ID. */
    public long id() {
        return root.id();
    }

    /**
     * Returns the {@code host:port} address at which other hosts reach this host, with the port that was actually
     * bound.
     */
    public String raftAddress() {
        return root.raftAddress();
    }

    /** Returns the cluster's hosts, sorted by ID, as of the last membership change that this host has applied. */
    public List<Member> members() {
        return root.members();
    }

    /** Returns the name of this host's cluster. */
    public String clusterName() {
        return root.clusterName();
    }

    /**
     * Returns the ID of the cluster that the hosts form. It differs from the cluster IDs of the individual Raft groups.
     */
    public long clusterId() {
        return root.clusterId();
    }

    /**
     * Permanently leaves all groups and the cluster, and then stops this host; see {@link Raft#leave}. The timeout is
     * the same as for {@link #remove}.
     *
     * @return a future that completes when this host has stopped
     */
    public CompletableFuture<@Nullable Void> leave() {
        long deadlineNanos = requests().deadline(removalTimeout());
        return requests().withoutResult(reply -> host.root().removal().leave(deadlineNanos, reply));
    }

    /**
     * Removes a host from all groups and then from the cluster; see {@link Raft#remove}. The timeout is one
     * {@link RaftHostBuilder#requestTimeout}, plus another for every 32 groups.
     *
     * @return a future that completes when the host has been removed
     */
    public CompletableFuture<@Nullable Void> remove(long hostId) {
        return hostId == id() ? leave() : requests().sendVoid(new RemoveMemberTask(hostId), removalTimeout());
    }

    /**
     * Demotes a host to a learner and moves its replicas to the other hosts, as described for {@link HostClient#drain}.
     *
     * @return a future that completes when all replicas have moved
     */
    public CompletableFuture<@Nullable Void> drain(long hostId) {
        return requests().sendVoid(MemberChanges.none().demote(hostId).task(), removalTimeout());
    }

    private Duration removalTimeout() {
        return RootGroupMembershipPolicy.removalTimeout(
                requests().timeout(), Math.min(host.replicas().slots().size(), GroupCatalogueState.MAX_REPLICAS));
    }

    /**
     * Returns a future that completes with the stop reason when this host and all its replicas have stopped.
     *
     * @see Raft#stopped
     */
    public CompletableFuture<StopReason> stopped() {
        return root.stopped();
    }

    /**
     * Transfers the leadership of all groups concurrently, stops all replicas and this host, and blocks until they are
     * down.
     *
     * @see Raft#close
     */
    @Override
    public void close() {
        host.close();
    }

    private PendingRequestTracker requests() {
        return host.root().requests();
    }

    private ReplicaLifecycleManager lifecycle(String name) {
        ReplicaLifecycleManager lifecycle = host.replicas().lifecycle(name);
        if (lifecycle == null) {
            throw new IllegalArgumentException(
                    "group: \"" + name + "\" is not known; this host declares " + declarations
                            + (declarations.types().isEmpty()
                                    ? ""
                                    : ". Call create first, even if another host has already created the group"));
        }
        return lifecycle;
    }

    private ReplicaLifecycleManager lifecycle(String name, GroupType<?, ?, ?> type) {
        ReplicaLifecycleManager lifecycle = lifecycle(name);
        requireType(name, lifecycle.type(), type);
        return lifecycle;
    }

    private static void requireType(String name, String actual, GroupType<?, ?, ?> given) {
        if (!actual.equals(given.name())) {
            throw new IllegalArgumentException(
                    "type: \"" + given.name() + "\" is not the type of \"" + name + "\", which is \"" + actual + "\"");
        }
    }
}
