package dev.coracle.internal.hosts.root;

import dev.coracle.internal.assembly.member.MemberResources;
import dev.coracle.internal.assembly.member.ProcessWideServices;
import dev.coracle.internal.assembly.member.RaftMemberComponents;
import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.hosts.catalogue.GroupCatalogue;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueCommand;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueState;
import dev.coracle.internal.hosts.catalogue.GroupMetadata;
import dev.coracle.internal.hosts.members.HostedMembershipPolicy;
import dev.coracle.internal.hosts.members.HostedMembershipProtocol;
import dev.coracle.internal.hosts.members.ReplicaChangeReporter;
import dev.coracle.internal.hosts.planner.HostPlacementInfo;
import dev.coracle.internal.requests.command.CommandSender;
import dev.coracle.internal.requests.local.DeferredRaftNodeReference;
import dev.coracle.internal.requests.retry.LeaderRequestRouter;
import dev.coracle.internal.requests.retry.MembershipChangePolicy;
import dev.coracle.internal.state.directory.ClusterIds;
import dev.coracle.internal.state.machine.MemberTable;
import dev.coracle.internal.state.machine.Membership;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Creates the components that make one host's replicas match the catalogue, which is the cluster's replicated list of
 * groups. Notifies those components whenever the catalogue changes. Thread-safe.
 */
public final class ReplicaPlacementCoordinator {
    private final GroupCatalogue catalogue;
    private final DeferredRaftNodeReference root;
    private final MemberResources resources;
    private final ReplicaChangeReporter reports;
    private final ReplicaMoveCoordinator mover;
    private final ReplicaMoveRequestHandler requests;
    private final HostPlacementInfoCollector placementInfo;
    private final GroupCatalogueUpdater updater;
    private final Supplier<Membership> hosts;
    private final ReplacedHostRemover hostRemover;
    private final HostReplacementGuard joinGuard;
    private final AutomaticRemovalGuard removalGuard;
    private final LeaderRequestRouter route;
    private final DeclaredGroupCreator declarers;
    private final LeaderBalancer balancer;
    private final boolean isRestored;

    /** The objects that manage each running replica's group membership. */
    private final List<HostedMembershipProtocol> protocols = new CopyOnWriteArrayList<>();

    /**
     * The last state of the group catalogue that this host has processed. It is null while the root group is still
     * replaying its log at startup. Used only on the root group's worker thread.
     */
    private @Nullable GroupCatalogueState state;

    /**
     * Creates the components that manage the placement of replicas on one host.
     *
     * @param resources the root group's resources
     * @param replicas the number of replicas by group type name, for the types that set a fixed number
     * @param usesZones whether this host is configured with its own availability zone, or with a preferred zone for
     *     leaders
     * @param profile supplies the information that this host reports for placing replicas
     */
    public ReplicaPlacementCoordinator(
            GroupCatalogue catalogue,
            RaftMemberComponents<GroupCatalogueCommand, String, ?> root,
            MemberResources resources,
            Map<String, Integer> replicas,
            boolean usesZones,
            Supplier<HostPlacementInfo> profile,
            LongConsumer refineSizes,
            ReplicaReportCollector replicaSurvey) {
        this.catalogue = catalogue;
        this.root = root.node();
        this.resources = resources;
        CommandSender<GroupCatalogueCommand, String> commands = root.commands();
        reports = new ReplicaChangeReporter(root.route(), resources.worker, resources.timing);
        long id = this.root.id();
        SupportedGroupTypesQuery types = new SupportedGroupTypesQuery(
                id, root.context().contacts(), root.context().caller(), resources.worker, resources.timing);
        hosts = root.replica()::membership;
        ProcessWideServices context = root.context();
        isRestored = ClusterIds.isRestored(context.identity().clusterId());
        ReplicaMoveMonitor moveMonitor =
                new ReplicaMoveMonitor(resources.timing::nanoTime, resources.timing.electionNanos());
        placementInfo = new HostPlacementInfoCollector(
                id,
                profile,
                refineSizes,
                moveMonitor,
                hosts,
                context.contacts(),
                context.caller(),
                resources.worker,
                resources.timing);
        updater = new GroupCatalogueUpdater(
                catalogue::state,
                this.root,
                commands,
                placementInfo,
                resources.worker,
                resources.timer,
                resources.timing);
        mover = new ReplicaMoveCoordinator(
                catalogue::state,
                this.root,
                commands,
                placementInfo,
                updater,
                hosts,
                resources.worker,
                resources.timing,
                moveMonitor,
                usesZones || !replicas.isEmpty(),
                root.settings().removeLostAfter != null);
        requests = new ReplicaMoveRequestHandler(commands, updater, placementInfo, moveMonitor);
        route = root.route();
        hostRemover = succession(id, root.settings().replaces);
        joinGuard = new HostReplacementGuard(catalogue::state, hosts, replicaSurvey, resources.timing);
        removalGuard = new AutomaticRemovalGuard(catalogue::state, hosts, replicaSurvey, mover);
        declarers = new DeclaredGroupCreator(
                commands,
                types,
                new InitialReplicaPlacementPlanner(placementInfo, replicas),
                resources,
                context.random().nextLong());
        balancer = new LeaderBalancer(id, catalogue, hosts, protocols, context, resources.timing);
    }

    /**
     * Starts to process changes of the catalogue. Called once, when the root group's node is running.
     *
     * @param host receives each new state of the group catalogue on the root group's worker thread, and starts and
     *     drops replicas accordingly. It must use only the state that it receives, and must not read the catalogue
     *     itself (see {@link GroupCatalogueChangeNotifier})
     */
    public void start(Consumer<GroupCatalogueState> host) {
        new GroupCatalogueChangeNotifier(catalogue, resources.worker, current -> {
                    boolean isUrgent = state == null || concernsMoves(state, current);
                    GroupCatalogueState last = state;
                    state = current;
                    host.accept(current);
                    protocols.forEach(this::update);
                    declarers.onState(current);
                    mover.onState(last, current, isUrgent);
                })
                .start(Objects.requireNonNull(root.get()), resources.timing.clock());
        resources.worker.execute(hostRemover::watch);
    }

    private static boolean concernsMoves(GroupCatalogueState before, GroupCatalogueState after) {
        return !before.hosts().equals(after.hosts())
                || before.paused() != after.paused()
                || after.groups().changedSince(before.groups()).stream()
                        .anyMatch(name -> before.group(name) != null && after.group(name) != null);
    }

    public GroupCatalogueUpdater editor() {
        return updater;
    }

    /**
     * Reports to the cluster's catalogue of groups that this host's replica of a deleted group has stopped permanently.
     */
    public void report(GroupCatalogueCommand.Dropped.Stop drop) {
        reports.add(drop);
    }

    public GroupCatalogueState catalogue() {
        return catalogue.state();
    }

    public DeclaredGroupCreator declarers() {
        return declarers;
    }

    public LeaderBalancer balancer() {
        return balancer;
    }

    public ReplicaMoveRequestHandler requests() {
        return requests;
    }

    public HostPlacementInfoCollector survey() {
        return placementInfo;
    }

    public ReplicaMoveCoordinator mover() {
        return mover;
    }

    /**
     * Returns a future that completes when the host that this host joined to replace, if any, has been removed from the
     * cluster.
     */
    public CompletableFuture<VoidResult> replacedHostRemoved() {
        return hostRemover.done();
    }

    /**
     * Removes the host {@code replaced} from the cluster once it has no replicas left. {@code joiner} is the new host
     * that replaces it. The leader calls this method, so that the removal does not depend on the joiner.
     */
    void removeWhenReleased(long joiner, long replaced) {
        resources.worker.execute(succession(joiner, replaced)::watch);
    }

    private ReplacedHostRemover succession(long joiner, long replaced) {
        return new ReplacedHostRemover(
                joiner, replaced, hosts, catalogue::state, route, resources.worker, resources.timing);
    }

    HostReplacementGuard joinGuard() {
        return joinGuard;
    }

    AutomaticRemovalGuard removalGuard() {
        return removalGuard;
    }

    private void update(HostedMembershipProtocol protocol) {
        GroupMetadata group =
                state == null ? null : state.group(protocol.metadata().name());
        if (group != null && group.clusterId() == protocol.metadata().clusterId()) {
            protocol.onRow(group);
        }
    }

    /**
     * Returns warnings about declared groups that do not exist yet, and about hosts that are prevented from joining. If
     * this host leads the root group, the list also has warnings about replicas that cannot be placed.
     */
    public List<String> warnings() {
        List<String> warnings = new ArrayList<>(declarers.warnings());
        warnings.addAll(joinGuard.warnings());
        if (root.leader() == root.id()) {
            if (!hasAlwaysBeenAlone()) {
                warnings.addAll(mover.warnings());
            }
            for (long learner : hosts.get().configuration().learners()) {
                // Warn only about groups that run on every host. For the other groups, a replica on this non-voting
                // host may simply be in the middle of a move, so their warnings are left to ReplicaMoveCoordinator.
                List<GroupMetadata> groups = catalogue.state().groupsOn(learner).stream()
                        .filter(group -> group.assignment() == null)
                        .toList();
                if (!groups.isEmpty()) {
                    warnings.add(RootGroupMembershipPolicy.notReleased(learner, groups)
                            + ". Repair those groups. If its files are gone, run `cluster remove ID --lost`");
                }
            }
        }
        return warnings;
    }

    /**
     * Returns whether the cluster has only ever had this host. Such a cluster, as on a developer's machine, is
     * unreplicated on purpose.
     */
    private boolean hasAlwaysBeenAlone() {
        MemberTable table = hosts.get().table();
        return table.members().size() == 1 && table.removed().isEmpty() && !isRestored;
    }

    /** Returns the policy that a hosted group's leader applies to changes of the group's membership. */
    public MembershipChangePolicy rules(GroupMetadata group) {
        return new HostedMembershipPolicy(catalogue, group.name(), group.clusterId());
    }

    /**
     * Creates the object that keeps one replica's group membership in line with the cluster's catalogue of groups. The
     * object is notified of catalogue changes until the replica stops.
     */
    public HostedMembershipProtocol protocol(
            GroupMetadata metadata, RaftMemberComponents<?, ?, ?> group, MemberResources groupResources) {
        HostedMembershipProtocol protocol = new HostedMembershipProtocol(
                metadata,
                group.node(),
                group.replica(),
                group::taskContext,
                group.route(),
                group.newPromotion(0),
                reports,
                groupResources.worker,
                groupResources.timing);
        protocols.add(protocol);
        var unused = groupResources.lifecycle.stopped().thenRun(() -> protocols.remove(protocol));
        // Give the replica's membership protocol the group's latest catalogue record. The record may have changed since
        // the host decided to start the replica.
        resources.worker.execute(() -> update(protocol));
        return protocol;
    }
}
