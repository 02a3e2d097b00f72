package dev.coracle;

import dev.coracle.internal.backup.GroupSelection;
import dev.coracle.internal.backup.HostBackup;
import dev.coracle.internal.base.Replies;
import dev.coracle.internal.catalogue.Catalogue;
import dev.coracle.internal.catalogue.CatalogueState;
import dev.coracle.internal.catalogue.GroupNames;
import dev.coracle.internal.catalogue.GroupRow;
import dev.coracle.internal.hosts.Declarations;
import dev.coracle.internal.hosts.RunningHost;
import dev.coracle.internal.hosts.replicas.LocalClient;
import dev.coracle.internal.hosts.replicas.PendingReplica;
import dev.coracle.internal.hosts.replicas.ReplicaSlot;
import dev.coracle.internal.hosts.root.RootRules;
import dev.coracle.internal.member.GroupEngine;
import dev.coracle.internal.membership.RemoveTask;
import dev.coracle.internal.request.PendingRequests;
import dev.coracle.internal.settings.TypeSettings;
import dev.coracle.node.StorageException;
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
 * One process's replicas of many groups, on one port, one log and a few threads. Each group has its own leader and state machine,
 * and a replica on every host or on a {@linkplain GroupType#replicas number} of them. Nothing is atomic across groups. All methods may be called by any thread.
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
 * <p>A state machine that fails stops its own replica only. A failure of the shared log stops the host. {@link
 * StateMachine#apply} may not wait for a request to any group of its host: that throws {@link IllegalStateException}.
 */
public final class RaftHost implements AutoCloseable {
    private final RunningHost host;
    private final Raft<?, ?, ?> root;
    private final Declarations declarations;
    private final World world;

    /** Each is created at its first use, and found by its name. */
    private final Map<String, KnownShards> shards = new ConcurrentHashMap<>();

    RaftHost(RunningHost host, Raft<?, ?, ?> root, Declarations declarations, World world) {
        this.world = world;
        this.host = host;
        this.root = root;
        this.declarations = declarations;
    }

    /** Begins to configure a host. */
    public static RaftHostBuilder builder() {
        return new RaftHostBuilder();
    }

    /**
     * A client of one group, which may be a shard. It uses this host's replica while that runs, and other hosts otherwise. It ends with the host; closing it has no effect. When the group is deleted, it fails for good.
     *
     * @throws IllegalArgumentException if the group is neither declared nor recorded, or has another type
     */
    @SuppressWarnings("unchecked") // The name of the type stands for its classes.
    public <C, R extends @Nullable Object> RaftClient<C, R> client(String name, GroupType<C, R, ?> type) {
        ReplicaSlot slot = slot(name, type);
        return (RaftClient<C, R>) slot.clients().client(() -> {
            LocalClient client = host.replicas().newClient(slot, type.settings());
            return new RaftClient<>(
                    type.settings().withAddsNoEffectsOf(declarations.typeOf(name, type.settings())),
                    client.requests(),
                    client.gate(),
                    client::nonce,
                    () -> CompletableFuture.completedFuture(true),
                    root::members);
        });
    }

    /**
     * The {@linkplain #client clients} of a set of shards.
     *
     * @throws IllegalArgumentException if this host has not declared these shards with this type
     */
    @SuppressWarnings("unchecked") // The name of the type stands for its classes.
    public <C, R extends @Nullable Object> Shards<C, R> shards(String name, GroupType<C, R, ?> type) {
        Declarations.Declared declared = declarations.named(name);
        if (declared == null || declared.shards() == 0) {
            throw new IllegalArgumentException(
                    "shards: \"" + name + "\" is not declared as a set of shards; this host declares " + declarations);
        }
        requireType(name, declared.type().name(), type);
        KnownShards known = shards.get(name);
        if (known == null || known.isDeleted().getAsBoolean()) {
            // Looked up first, so that no client is older than its slot.
            List<ReplicaSlot> slots = GroupNames.ofSet(name, declared.shards()).stream()
                    .map(this::slot)
                    .toList();
            known = new KnownShards(
                    type,
                    new Shards<>(name, declared.shards(), group -> client(group, type)),
                    () -> slots.stream().anyMatch(ReplicaSlot::isDeleted));
            shards.put(name, known);
        }
        return (Shards<C, R>) known.shards();
    }

    /**
     * This host's replica of a group, for local reads, snapshots and leadership; empty unless it runs. It refuses {@link
     * Raft#leave}, {@link Raft#remove} and {@link Raft#change}. {@link Raft#close} stops it until {@link #restart}.
     *
     * @throws IllegalArgumentException if the group is neither declared nor recorded, or has another type
     */
    @SuppressWarnings("unchecked") // The name of the type stands for its classes.
    public <C, R extends @Nullable Object, S extends StateMachine<C, R>> Optional<Raft<C, R, S>> replica(
            String name, GroupType<C, R, S> type) {
        return Optional.ofNullable((GroupEngine<C, R, S>) slot(name, type).running())
                .map(engine -> new Raft<>(engine, true));
    }

    /**
     * A stand-in for this host's replica of a group that is not created until more hosts have its type; otherwise empty. It lets
     * an application finish its start during a rolling upgrade. Its requests fail as {@code NO_LEADER} until the replica runs, and
     * from then on it is that replica.
     *
     * @throws IllegalArgumentException if the group is neither declared nor recorded, or has another type
     */
    public <C, R extends @Nullable Object, S extends StateMachine<C, R>> Optional<Raft<C, R, S>> pendingReplica(
            String name, GroupType<C, R, S> type) {
        ReplicaSlot slot = slot(name, type);
        return host.awaitsOtherHosts(slot)
                ? Optional.of(new Raft<>(new PendingReplica<C, R, S>(
                        slot.whenRunning(), () -> slot.status().whyNotRunning(), host.root())))
                : Optional.empty();
    }

    /**
     * The service of this host's replica of a group; empty unless the replica runs and its type is {@linkplain GroupType#ofService
     * a service's}.
     *
     * @throws IllegalArgumentException if this host has not declared the group with this type
     */
    public <C, R extends @Nullable Object, S extends StateMachine<C, R>> Optional<GroupService<C, R, S>> service(
            String name, GroupType<C, R, S> type) {
        return replica(name, type).map(replica -> serviceOf(replica.engine()));
    }

    static <C, R extends @Nullable Object, S extends StateMachine<C, R>> void startService(
            GroupEngine<C, R, S> engine) {
        GroupService<C, R, S> service = serviceOf(engine);
        if (service != null) {
            service.start(new Raft<>(engine, true));
        }
    }

    @SuppressWarnings("unchecked") // The service and the settings come from one GroupType.
    private static <C, R extends @Nullable Object, S extends StateMachine<C, R>> @Nullable
            GroupService<C, R, S> serviceOf(GroupEngine<C, R, S> engine) {
        return (GroupService<C, R, S>) engine.settings().service;
    }

    /**
     * Creates a group, and completes when it takes commands and this host knows it. Does nothing more if the group exists with this
     * type, so it can be repeated after any failure. Fails with a {@link RaftException} that has the reason, for example if too few
     * hosts have {@linkplain RaftHostBuilder#type registered} the type or have room. A name that hosts declare as a set of shards stands for that set.
     *
     * @param name as for {@link RaftHostBuilder#group}
     * @throws IllegalArgumentException if no group can have this name
     */
    public CompletableFuture<@Nullable Void> create(String name, GroupType<?, ?, ?> type) {
        GroupNames.require("name", name);
        long deadlineNanos = requests().deadline(requests().timeout());
        return requests()
                .withoutResult(reply -> host.admin().creator().create(name, type.name(), deadlineNanos, reply));
    }

    /**
     * Deletes a group or a set of shards <b>with all its data</b>, and tells whether there was one. Completes when the group takes no
     * more commands, or when only hosts that are silent still run it; its name is then not free until they are back or removed.
     * Fails with a {@link RaftException} while a host declares it.
     *
     * <p>The group first refuses commands, and its events and messages get half of the request's time to leave. The request times out while they
     * are still leaving. Those that cannot leave are dropped with a warning, and so are the timers.
     */
    public CompletableFuture<Boolean> delete(String name) {
        return host.request((deadlineNanos, reply) -> host.admin()
                .deleter()
                .delete(name, deadlineNanos, Replies.onDone(reply, report -> reply.done(report.existed()))));
    }

    /** Like {@link #delete}, and tells which effects were dropped. */
    public CompletableFuture<DeletionReport> deleteAndReport(String name) {
        return host.request((deadlineNanos, reply) -> host.admin().deleter().delete(name, deadlineNanos, reply));
    }

    /**
     * Replaces this host's stopped replica of a group by a fresh copy with a new member id. Completes when the group has given up the
     * old one. With a number of {@link GroupType#replicas}, the copy may go to a host that has fewer. Fails with a
     * {@link RaftException} unless the other replicas are a majority, since this one might hold the last copy of a command.
     */
    public CompletableFuture<@Nullable Void> repair(String name) {
        long deadlineNanos = requests().deadline(requests().timeout());
        return requests().withoutResult(reply -> host.admin().repair().repair(name, deadlineNanos, reply));
    }

    /**
     * Starts a stopped replica again, with a new state machine; done when it has restored its snapshot. Nothing is done if it
     * runs. Fails with a {@link RaftException} that has the reason if the replica cannot start.
     *
     * @throws IllegalArgumentException if the group is neither declared nor recorded
     */
    public CompletableFuture<@Nullable Void> restart(String name) {
        ReplicaSlot slot = slot(name);
        return requests().withoutResult(reply -> host.restart(slot, reply));
    }

    /** Completes once every declared group exists, and each replica here that has not stopped has a leader, or fails after the timeout. */
    public CompletableFuture<@Nullable Void> awaitLeaders(Duration timeout) {
        long deadlineNanos = requests().deadline(timeout);
        return requests().withoutResult(reply -> host.awaitLeaders(deadlineNanos, reply));
    }

    /** What this host knows about itself and the groups, apart from those that run on other hosts only. Waits for a turn of each replica. */
    public HostStatus status() {
        return statusAsync().join();
    }

    /** The same without waiting. */
    public CompletableFuture<HostStatus> statusAsync() {
        return host.status(host.replicas().own(), groups -> new HostStatus(id(), members(), groups));
    }

    /** The {@link #status} of each host that answers within the request timeout, or five seconds if that is less. Needs no majority. */
    public CompletableFuture<List<HostStatus>> statusOfAll() {
        return host.statusOfAll();
    }

    /** What this host knows about one group; empty if it is neither declared nor recorded, or runs on other hosts only. */
    public Optional<GroupStatus> status(String name) {
        return Optional.ofNullable(host.replicas().slot(name))
                .filter(ReplicaSlot::concernsHost)
                .map(slot -> host.status(List.of(slot), groups -> groups.get(0)).join());
    }

    /**
     * The status of this host as a member of the cluster of hosts, with the warnings of its replicas. After a start, it is
     * {@linkplain RaftStatus#isReady ready} only when each replica has caught up and votes. The host does not wait for a replica
     * that has stopped, nor for one that has hung or known no leader for six request timeouts without progress. From then on, no
     * single group makes it unready.
     */
    public CompletableFuture<RaftStatus> memberStatus() {
        return root.statusAsync();
    }

    /** What each host reports as a member of the cluster of hosts, as {@link Raft#reports}. */
    public CompletableFuture<List<MemberReport>> reports() {
        return root.reports();
    }

    /**
     * Asks all hosts, and tells whether every group keeps a majority that can commit without one of them. May take twice the
     * {@link RaftHostBuilder#requestTimeout}.
     */
    public CompletableFuture<StopCheck> canStop(long hostId) {
        return host.canStop(hostId);
    }

    /** The names of the declared and the recorded groups, each with the name of its type. Does not wait. */
    public Map<String, String> groups() {
        return host.replicas().slots().stream()
                .collect(Collectors.toUnmodifiableMap(ReplicaSlot::name, ReplicaSlot::type));
    }

    /** The names of the types that this host declares or has registered. */
    public Set<String> types() {
        return Stream.concat(
                        declarations.all().stream().map(Declarations.Declared::type), declarations.types().stream())
                .map(TypeSettings::name)
                .collect(Collectors.toUnmodifiableSet());
    }

    /** The replicas that run on this host, by the names of their groups, for monitoring and administration. Does not wait. */
    public Map<String, Raft<?, ?, ?>> replicas() {
        Map<String, Raft<?, ?, ?>> running = new TreeMap<>();
        for (ReplicaSlot slot : host.replicas().own()) {
            GroupEngine<?, ?, ?> engine = slot.running();
            if (engine != null) {
                running.put(slot.name(), new Raft<>(engine, true));
            }
        }
        return running;
    }

    /**
     * This host's replica of a group of any type, for monitoring and administration; empty unless it runs.
     *
     * @throws IllegalArgumentException if the group is neither declared nor recorded
     */
    public Optional<Raft<?, ?, ?>> replica(String name) {
        GroupEngine<?, ?, ?> engine = slot(name).running();
        return engine == null ? Optional.empty() : Optional.of(new Raft<>(engine, true));
    }

    /** When this host's certificate or one of its signers expires, as {@link Raft#certificateExpiry}. */
    public Optional<Instant> certificateExpiry() {
        return root.certificateExpiry();
    }

    /** When the last backup of all groups was completed, as {@link Raft#lastBackup}. */
    public Optional<Instant> lastBackup() {
        return root.lastBackup();
    }

    /** The version of the application on this host, as {@link Raft#applicationVersion}. */
    public int applicationVersion() {
        return root.applicationVersion();
    }

    /** The lowest application version of all hosts, as {@link Raft#lowestApplicationVersion}. */
    public int lowestApplicationVersion() {
        return root.lowestApplicationVersion();
    }

    /** The {@link RaftHostBuilder#requestObserver}, for a library such as the store, which reports several requests as one. */
    public Optional<RequestObserver> requestObserver() {
        return Optional.ofNullable(host.root().settings().requestObserver);
    }

    /** Asks all hosts, and tells where the groups run and what is being moved. */
    public CompletableFuture<PlacementStatus> placement() {
        return host.placement();
    }

    /** Spreads the leaders evenly over the hosts that keep up; gives how many have moved. Starts and joins do this by themselves. */
    public CompletableFuture<Integer> balanceLeaders() {
        return host.balanceLeaders();
    }

    /**
     * Writes a backup of all groups, for {@link StoppedHost#restore}. It has all that was acknowledged before the call, and each message
     * between groups exactly once, also while groups are created, deleted and moved. For one group, call that method
     * on its {@link #replica}.
     *
     * @param out stays open
     * @throws IOException what the stream throws, or if a group cannot be fetched. Where groups are created or placed at run time, they come from any host
     * @throws StorageException if a snapshot cannot be read
     * @throws RaftException if the groups run on every host, and the hosts or a group have no leader, or its replica does not run here
     */
    public void backup(OutputStream out) throws IOException, StorageException {
        backup(GroupSelection.matching(group -> true), out);
    }

    /**
     * Writes a backup of some groups in the same format, for example of all but one that has stopped. A restore needs all shards
     * of a set, but can take them from several backups.
     *
     * @throws IllegalArgumentException if there is no group of such a name
     */
    public void backup(Collection<String> groups, OutputStream out) throws IOException, StorageException {
        backup(GroupSelection.of(groups), out);
    }

    private void backup(GroupSelection selection, OutputStream out) throws IOException, StorageException {
        // Such groups may serve while the catalogue cannot be read.
        if (!host.root().node().hasStopped()
                && host.replicas().slots().stream()
                        .map(ReplicaSlot::row)
                        .anyMatch(row -> row != null
                                && row.assignment() != null
                                && selection.wanted().test(row.name()))) {
            backupByClient(selection, out);
            return;
        }
        CatalogueState catalogue = readCatalogue();
        HostBackup head = selection.headOf(catalogue);
        List<GroupRow> rows = head.groups().stream().map(catalogue::require).toList();
        boolean placed = rows.stream().anyMatch(row -> row.assignment() != null);
        boolean connected = host.replicas().hasEffects() && !selection.isSingle();
        if (!placed && (!connected || rows.size() == 1)) {
            rows.forEach(this::requireNotStopped);
        }
        if (placed || host.replicas().areChanging()) {
            backupByClient(selection, out);
            return;
        }
        if (connected) {
            host.backupAtOneMoment(catalogue, selection, out);
        } else {
            head.write(
                    (name, target) -> backupGroup(name, catalogue.require(name).id(), target), out);
        }
        if (selection.covers(catalogue)) {
            root.recordBackup(out);
        }
    }

    private void backupByClient(GroupSelection selection, OutputStream out) throws IOException {
        try (HostClient hosts = openClient()) {
            hosts.backup(selection, out);
        }
    }

    private void requireNotStopped(GroupRow row) {
        ReplicaSlot slot = host.replicas().slot(row.name(), row.id());
        if (slot != null && slot.status().hasFailed()) {
            throw notRunning(row.name());
        }
    }

    /** A client that asks this host first, and shows its certificate. */
    private HostClient openClient() {
        HostClient.Builder builder = HostClient.builder()
                .addresses(raftAddress())
                .requestTimeout(requests().timeout());
        Optional.ofNullable(host.root().settings().channelCredentials).ifPresent(builder::tls);
        return builder.open(world);
    }

    private CatalogueState readCatalogue() {
        return Raft.await(root.read(machine -> ((Catalogue) machine).state()));
    }

    private void backupGroup(String name, long id, OutputStream out) throws IOException, StorageException {
        ReplicaSlot slot = host.replicas().slot(name, id);
        GroupEngine<?, ?, ?> engine = slot == null ? null : slot.running();
        if (engine == null) {
            throw notRunning(name);
        }
        new Raft<>(engine, true).backup(out);
    }

    private static RaftException notRunning(String name) {
        return new RaftException(
                RaftException.Kind.STOPPED,
                RaftException.Certainty.NOT_DONE,
                null,
                "the replica of \"" + name + "\" does not run here: back up another host, or use a HostClient. "
                        + HostBackup.LEAVE_OUT,
                null);
    }

    /** This host's id. */
    public long id() {
        return root.id();
    }

    /** The address that the other hosts use, with the port that was bound. */
    public String raftAddress() {
        return root.raftAddress();
    }

    /** The hosts, ascending by id, as of the last configuration that this host has applied. */
    public List<Member> members() {
        return root.members();
    }

    /** The cluster's name. */
    public String clusterName() {
        return root.clusterName();
    }

    /** The id of the cluster of hosts. Each group has another one. */
    public long clusterId() {
        return root.clusterId();
    }

    /** Leaves all groups and then the cluster for good, and stops, as {@link Raft#leave}. May take as long as {@link #remove}. */
    public CompletableFuture<@Nullable Void> leave() {
        long deadlineNanos = requests().deadline(removalTimeout());
        return requests().withoutResult(reply -> host.root().departure().leave(deadlineNanos, reply));
    }

    /**
     * Removes a host from all groups and then from the cluster, as {@link Raft#remove}. May take the {@link
     * RaftHostBuilder#requestTimeout}, and as long again for every 32 groups.
     */
    public CompletableFuture<@Nullable Void> remove(long hostId) {
        return hostId == id() ? leave() : requests().sendVoid(new RemoveTask(hostId), removalTimeout());
    }

    /** Moves all replicas off a host, as {@link HostClient#drain}. */
    public CompletableFuture<@Nullable Void> drain(long hostId) {
        return requests().sendVoid(MemberChanges.none().demote(hostId).task(), removalTimeout());
    }

    private Duration removalTimeout() {
        return RootRules.removalTimeout(
                requests().timeout(), Math.min(host.replicas().slots().size(), CatalogueState.MAX_REPLICAS));
    }

    /** Completes when the host and all its replicas are down, as {@link Raft#stopped}. */
    public CompletableFuture<StopReason> stopped() {
        return root.stopped();
    }

    /** Hands all leaderships over at once, stops all replicas and the host, and waits until they are down. See {@link Raft#close}. */
    @Override
    public void close() {
        host.close();
    }

    private PendingRequests requests() {
        return host.root().requests();
    }

    private ReplicaSlot slot(String name) {
        ReplicaSlot slot = host.replicas().slot(name);
        if (slot == null) {
            throw new IllegalArgumentException(
                    "group: \"" + name + "\" is not known; this host declares " + declarations
                            + (declarations.types().isEmpty() ? "" : ". Call create first, also if another host has"));
        }
        return slot;
    }

    private ReplicaSlot slot(String name, GroupType<?, ?, ?> type) {
        ReplicaSlot slot = slot(name);
        requireType(name, slot.type(), type);
        return slot;
    }

    private static void requireType(String name, String actual, GroupType<?, ?, ?> given) {
        if (!actual.equals(given.name())) {
            throw new IllegalArgumentException(
                    "type: \"" + given.name() + "\" is not the type of \"" + name + "\", which is \"" + actual + "\"");
        }
    }
}
