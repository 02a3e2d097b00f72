package dev.coracle.internal.hosts.replicas;

import dev.coracle.StopReason;
import dev.coracle.internal.assembly.member.RaftMemberComponents;
import dev.coracle.internal.foundation.base.FrameworkLogging;
import dev.coracle.internal.foundation.base.GroupNames;
import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.foundation.records.ClientSchema;
import dev.coracle.internal.foundation.settings.CompatibilityVersion;
import dev.coracle.internal.foundation.settings.GroupTypeSettings;
import dev.coracle.internal.hosts.backup.ConsistentBackupSource;
import dev.coracle.internal.hosts.catalogue.DeletedGroupRecords;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueCommand.Dropped;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueState;
import dev.coracle.internal.hosts.catalogue.GroupMetadata;
import dev.coracle.internal.hosts.catalogue.PendingGroupDeletion;
import dev.coracle.internal.hosts.catalogue.ReplicaMetadata;
import dev.coracle.internal.hosts.root.GroupCatalogueUpdater;
import dev.coracle.internal.requests.local.DeferredRaftNodeReference;
import dev.coracle.internal.requests.retry.LeaderRequestRouter;
import dev.coracle.node.StorageException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The replicas of one host. There is one {@link ReplicaLifecycleManager}, the object that manages a replica, for each group that
 * this host declares or that the cluster's catalogue of groups lists. Thread-safe.
 */
public final class LocalReplicaRegistry {
    private static final Logger LOG = LoggerFactory.getLogger(FrameworkLogging.NAME);

    private final DeferredRaftNodeReference root;
    private final ReplicaFactory factory;
    private final HostWideReplicaStorage files;
    private final HostedMessageRecipientLookup recipients;
    private final GroupTypeRegistry types;
    private final Consumer<Dropped.Stop> reports;

    /**
     * The replica managers of all groups, by group name. Modified only while holding this object's lock, like the two
     * maps below.
     */
    private final NavigableMap<String, ReplicaLifecycleManager> lifecycles = new ConcurrentSkipListMap<>();

    /** The replica managers by group name, like {@code slots}, but without the groups that run only on other hosts. */
    private final NavigableMap<String, ReplicaLifecycleManager> own = new ConcurrentSkipListMap<>();

    /** The replica managers of deleted groups whose files have not been deleted yet, by group ID. */
    private final Map<Long, ReplicaLifecycleManager> ending = new ConcurrentSkipListMap<>();

    /**
     * The IDs of the deleted groups whose local replica has been, or is about to be, reported to the cluster as
     * stopped. Used only on the root group's worker thread.
     */
    private final Set<Long> reported = new HashSet<>();

    /** Whether the host is stopping. Guarded by {@code this}. */
    private boolean closed;

    /**
     * The last state of the group catalogue that was processed, or null before the first. Used only on the root group's
     * worker thread.
     */
    private @Nullable GroupCatalogueState followed;

    /**
     * Creates the registry, with a {@link ReplicaLifecycleManager} for each group that the application has declared.
     */
    public LocalReplicaRegistry(
            DeferredRaftNodeReference root,
            ReplicaFactory factory,
            HostWideReplicaStorage files,
            GroupTypeRegistry types,
            GroupCatalogueUpdater updater,
            Consumer<Dropped.Stop> reports) {
        this.root = root;
        this.factory = factory;
        this.files = files;
        this.types = types;
        this.reports = reports;
        recipients = new HostedMessageRecipientLookup(this::routeTo, factory::clusterId, types, updater);
        types.plans().forEach((name, plan) -> own.put(name, newSlot(name, plan)));
    }

    private ReplicaLifecycleManager newSlot(String name, @Nullable ReplicaStartSettings plan) {
        ReplicaLifecycleManager lifecycle =
                new ReplicaLifecycleManager(name, root.id(), plan, factory, files, recipients);
        lifecycles.put(name, lifecycle);
        return lifecycle;
    }

    /**
     * Starts the replicas that the given catalogue of groups assigns to this host, and drops all others. Called on the
     * root group's worker thread.
     */
    public synchronized void follow(GroupCatalogueState state) throws StorageException {
        if (closed) {
            return;
        }
        GroupCatalogueState before = Objects.requireNonNullElse(followed, GroupCatalogueState.EMPTY);
        if (followed == null) {
            files.shapes.store(state.groupsOn(root.id()).stream()
                    .map(group -> group.traits().type())
                    .collect(Collectors.toSet()));
            factory.warnOfStraySkips(state);
            files.dropAllBut(state.groupsOn(root.id()).stream()
                    .map(group ->
                            Objects.requireNonNull(group.replicaOn(root.id())).key())
                    .collect(Collectors.toSet()));
        }
        followed = state;
        recipients.follow(state);
        Map<Long, CompletableFuture<List<Long>>> downs = new HashMap<>();
        for (String name : state.groups().changedSince(before.groups())) {
            GroupMetadata old = before.group(name);
            GroupMetadata group = state.group(name);
            if (old != null && (group == null || group.id() != old.id())) {
                downs.put(old.id(), end(old));
            }
            follow(name, group);
        }
        reportDrops(state.deletions(), downs);
        if (state.deleted() != before.deleted()) {
            for (ReplicaLifecycleManager lifecycle : own.values()) {
                if (state.deletions().declared().contains(GroupNames.setOf(lifecycle.name()))) {
                    lifecycle.refuseIfMissing(
                            "the group was deleted, and declaring it does not recreate it. Remove the declaration, or"
                                    + " create or restore it. After `cluster restore --without-groups`, continue with `cluster restore-groups`");
                }
                Optional.ofNullable(lifecycle.running())
                        .ifPresent(engine -> engine.effects().onDeletion());
            }
        }
    }

    /** Returns whether the hosts require level 11, as far as this host knows. */
    public boolean requiresLevel11() {
        return factory.required().covers(CompatibilityVersion.LEVEL_11);
    }

    /** Tells the running replicas that the hosts require level 11. */
    public void onHostsRaised() {
        for (ReplicaLifecycleManager lifecycle : own.values()) {
            Optional.ofNullable(lifecycle.running())
                    .ifPresent(engine -> engine.effects().onHostsRaised());
        }
    }

    /**
     * Removes a deleted group from this registry and stops its replica. When the replica has stopped, the returned
     * future completes with the IDs of the voters in the replica's last known configuration.
     */
    private CompletableFuture<List<Long>> end(GroupMetadata deleted) {
        ReplicaLifecycleManager lifecycle = Objects.requireNonNull(lifecycles.remove(deleted.name()));
        ending.put(deleted.id(), lifecycle);
        var unused = lifecycle.delete().thenRun(() -> ending.remove(deleted.id()));
        return lifecycle.down();
    }

    private void follow(String name, @Nullable GroupMetadata group) {
        ReplicaLifecycleManager lifecycle = lifecycles.get(name);
        ReplicaStartSettings declared = types.plans().get(name);
        if (lifecycle == null && (group != null || declared != null)) {
            lifecycle = newSlot(name, declared == null ? types.planFor(Objects.requireNonNull(group)) : declared);
        }
        if (lifecycle != null && group != null) {
            lifecycle.follow(group);
        }
        if (lifecycle != null && lifecycle.concernsHost()) {
            own.put(name, lifecycle);
        } else {
            own.remove(name);
        }
    }

    /**
     * Reports to the cluster's metadata group when this host's replicas of deleted groups have stopped. A replica that
     * has not run since this host started is reported immediately.
     */
    private void reportDrops(DeletedGroupRecords deletions, Map<Long, CompletableFuture<List<Long>>> downs) {
        Set<Long> awaited = new HashSet<>();
        for (PendingGroupDeletion deletion : deletions.pending().values()) {
            long id = deletion.metadata().id();
            if (deletion.awaited().contains(root.id()) && awaited.add(id) && reported.add(id)) {
                var unused = downs.getOrDefault(id, CompletableFuture.completedFuture(List.of()))
                        .thenAccept(voters -> reports.accept(
                                new Dropped.Stop(deletion.metadata().name(), id, root.id(), deletion.staying(voters))));
            }
        }
        reported.retainAll(awaited);
    }

    /**
     * Returns the router through which this host sends requests to a group's leader. Returns null if the group has been
     * deleted, or if this host has not yet processed the group's metadata.
     */
    public @Nullable LeaderRequestRouter routeTo(GroupMetadata group) {
        ReplicaLifecycleManager lifecycle = lifecycles.get(group.name());
        GroupMetadata metadata = lifecycle == null ? null : lifecycle.metadata();
        return lifecycle == null || metadata == null || metadata.id() != group.id()
                ? null
                : lifecycle
                        .clients()
                        .route(() -> factory.newRoute(lifecycle, root, files.shapes.forMessages(lifecycle.type())));
    }

    /**
     * Marks the groups that the application has declared, but that do not exist in the cluster, as stopped for the
     * given reason.
     */
    public void refuseMissing(String reason) {
        LOG.error("the declared groups cannot be created: {}", reason);
        lifecycles.values().forEach(lifecycle -> lifecycle.refuseIfMissing(reason));
    }

    /**
     * Returns the object that manages this host's replica of a group, or null if the group is neither declared nor in
     * the cluster's catalogue of groups.
     */
    public @Nullable ReplicaLifecycleManager lifecycle(String name) {
        return lifecycles.get(name);
    }

    /**
     * Returns the object that manages this host's replica of a group, or null if the name no longer belongs to the
     * group with the given ID.
     */
    public @Nullable ReplicaLifecycleManager lifecycle(String name, long id) {
        ReplicaLifecycleManager lifecycle = lifecycles.get(name);
        GroupMetadata group = lifecycle == null ? null : lifecycle.metadata();
        return group != null && group.id() == id ? lifecycle : null;
    }

    /** Returns the managers of all groups, sorted by group name. */
    public List<ReplicaLifecycleManager> slots() {
        return List.copyOf(lifecycles.values());
    }

    /** Returns the replica managers of all groups, except for groups that run only on other hosts. */
    public List<ReplicaLifecycleManager> own() {
        return List.copyOf(own.values());
    }

    /**
     * Returns whether any group in the cluster may have effects. That is assumed if a local replica has enabled
     * effects, or if one of this host's group types can produce them. It is also assumed if a group has an unknown type.
     */
    public boolean hasEffects() {
        return types.hasEffects()
                || lifecycles.values().stream().anyMatch(ReplicaLifecycleManager::lacksType)
                || lifecycles.values().stream()
                        .map(ReplicaLifecycleManager::running)
                        .anyMatch(engine -> engine != null
                                && engine.effects().state().origin().hasBegun());
    }

    /**
     * Returns this host's replica of a group as a source for a consistent backup of all groups. Returns null if the
     * replica is not running, or if it is a follower that is being moved between hosts.
     */
    public @Nullable ConsistentBackupSource cutSource(String name, long id) {
        ReplicaLifecycleManager lifecycle = id == 0 ? lifecycle(name) : lifecycle(name, id);
        RaftMemberComponents<?, ?, ?> engine = lifecycle == null ? null : lifecycle.serving();
        GroupMetadata group = lifecycle == null ? null : lifecycle.metadata();
        ReplicaMetadata replica = group == null ? null : group.replicaOn(root.id());
        return engine == null
                        || replica == null
                        || replica.memberId() != engine.node().id()
                ? null
                : new ConsistentBackupSource(
                        engine.backups(),
                        engine.replica().logHolds(),
                        engine.effectState(),
                        engine.effects().control(),
                        engine.route(),
                        engine.node(),
                        engine.log(),
                        engine.effects().addresses,
                        () -> engine.context()
                                .versions()
                                .required()
                                .max(engine.replica().required()),
                        files.keep(replica.key()));
    }

    /** Creates the components that this host needs to send requests to a group as a client. */
    public GroupClientDependencies newClient(
            ReplicaLifecycleManager lifecycle, GroupTypeSettings<?, ?, ?> type, ClientSchema schema) {
        return factory.newClient(lifecycle, type.template(), schema, root);
    }

    /**
     * Returns a future that completes when each replica that is currently assigned to this host has either restored its
     * snapshot or stopped.
     */
    public CompletableFuture<?> restored() {
        return forAll(lifecycle -> lifecycle.after(StartedReplica::restored));
    }

    /**
     * Returns a future that completes when each replica that is currently assigned to this host has either become a
     * voter or stopped. Replicas that are being moved between hosts are not awaited.
     */
    public CompletableFuture<?> promoted() {
        return forAll(lifecycle -> lifecycle.after(replica ->
                lifecycle.isPlaced() ? replica.promoted() : CompletableFuture.completedFuture(VoidResult.DONE)));
    }

    /** Transfers the leadership of every group that this host leads to another host. The transfers run concurrently. */
    public CompletableFuture<?> handOver() {
        return forAll(lifecycle -> {
            RaftMemberComponents<?, ?, ?> running = lifecycle.running();
            return running == null
                    ? CompletableFuture.completedFuture(VoidResult.DONE)
                    : running.leadership().handOver();
        });
    }

    /** Stops all replicas permanently. The future completes when they are down. */
    public synchronized CompletableFuture<?> close(StopReason reason) {
        closed = true;
        return CompletableFuture.allOf(Stream.concat(lifecycles.values().stream(), ending.values().stream())
                .map(lifecycle -> lifecycle.close(reason))
                .toArray(CompletableFuture<?>[]::new));
    }

    private CompletableFuture<?> forAll(Function<ReplicaLifecycleManager, CompletableFuture<?>> step) {
        return CompletableFuture.allOf(own.values().stream().map(step).toArray(CompletableFuture<?>[]::new));
    }

    /**
     * Returns the schema problem in the application's types that keeps this host from being ready, or the empty string
     * if there is none.
     */
    String schemaProblem() {
        return files.shapes.unreadyReason();
    }
}
