package dev.coracle.internal.hosts.root;

import dev.coracle.PlacementStatus;
import dev.coracle.internal.foundation.base.FrameworkLogging;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.settings.MemberTiming;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.hosts.catalogue.GroupCatalogue;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueCommand;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueCommand.Dropped;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueCommand.Rearrange;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueState;
import dev.coracle.internal.hosts.catalogue.GroupMetadata;
import dev.coracle.internal.hosts.planner.HostZonesAndCapacities;
import dev.coracle.internal.hosts.planner.PlacementPlanner;
import dev.coracle.internal.hosts.planner.PlacementStatusBuilder;
import dev.coracle.internal.requests.command.CommandSender;
import dev.coracle.internal.requests.local.DeferredRaftNodeReference;
import dev.coracle.internal.state.machine.Membership;
import dev.coracle.node.Reply;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves replicas between hosts, and reports the placement status. While this host leads the root group, this class runs
 * the {@code PlacementPlanner} and proposes the planned changes to the cluster's catalogue of groups. A new leader can
 * continue from the catalogue alone. Used only on the root group's worker thread, except for the public methods.
 */
public final class ReplicaMoveCoordinator {
    private static final Logger LOG = LoggerFactory.getLogger(FrameworkLogging.NAME);

    /**
     * The longest that a status request waits for a majority of the hosts, since the status must also be available
     * during an outage.
     */
    private static final long MAX_CATCH_UP_NANOS = TimeUnit.MILLISECONDS.toNanos(1_500);

    private static final long LONG_PAUSE_NANOS = TimeUnit.HOURS.toNanos(1);

    private static final int MAX_WARNINGS = 3;

    private final Supplier<GroupCatalogueState> catalogue;
    private final DeferredRaftNodeReference root;
    private final CommandSender<GroupCatalogueCommand, String> commands;
    private final HostPlacementInfoCollector placementInfo;
    private final GroupCatalogueUpdater updater;
    private final Supplier<Membership> hosts;
    private final World.Worker worker;
    private final MemberTiming timing;

    private final ReplicaMoveMonitor moveMonitor;

    /**
     * Whether this host's settings call for placement planning. True if they use availability zones, or if a group type
     * has a fixed number of replicas.
     */
    private final boolean isConfigured;

    private final boolean removesLostHosts;

    /**
     * Whether the last placement plan found too little heap on the hosts. If so, the next planning round asks the hosts
     * for more exact estimates of their replicas' sizes.
     */
    private boolean lacksHeap;

    /** The time at which this host learned that automatic replica moves had been paused. */
    private long pausedNanos;

    private boolean started;

    /**
     * Whether this host is currently planning replica moves or proposing the plan. If the catalogue changes during that
     * time, {@link #outdated} is set, so that planning runs again.
     */
    private boolean busy;

    private boolean outdated;
    private volatile List<String> warnings = List.of();
    private volatile Set<String> awaitingNewHost = Set.of();

    ReplicaMoveCoordinator(
            Supplier<GroupCatalogueState> catalogue,
            DeferredRaftNodeReference root,
            CommandSender<GroupCatalogueCommand, String> commands,
            HostPlacementInfoCollector placementInfo,
            GroupCatalogueUpdater updater,
            Supplier<Membership> hosts,
            World.Worker worker,
            MemberTiming timing,
            ReplicaMoveMonitor moveMonitor,
            boolean isConfigured,
            boolean removesLostHosts) {
        this.catalogue = catalogue;
        this.root = root;
        this.commands = commands;
        this.placementInfo = placementInfo;
        this.updater = updater;
        this.hosts = hosts;
        this.worker = worker;
        this.timing = timing;
        this.moveMonitor = moveMonitor;
        this.isConfigured = isConfigured;
        this.removesLostHosts = removesLostHosts;
    }

    /** Returns a counter that increases while a move is waiting for running tasks. */
    long taskWaits() {
        return moveMonitor.taskWaits();
    }

    /** Polls the hosts ahead of the periodic planning round. Thread-safe. */
    void pollHosts() {
        worker.execute(this::check);
    }

    /** Returns whether the last plan found that the group's missing replica must wait for a new host. Thread-safe. */
    boolean awaitsNewHost(GroupMetadata group) {
        return awaitingNewHost.contains(group.name());
    }

    List<String> warnings() {
        return warnings;
    }

    /**
     * Handles a new state of the group catalogue. Starts the periodic planning of replica moves once the cluster uses
     * availability zones or fixed numbers of replicas, or has deleted a group.
     *
     * @param last the previous state, or null if {@code state} is the first one
     * @param isUrgent whether to plan immediately; false if the only changes are created or deleted groups
     */
    void onState(@Nullable GroupCatalogueState last, GroupCatalogueState state, boolean isUrgent) {
        GroupCatalogueState before = Objects.requireNonNullElse(last, GroupCatalogueState.EMPTY);
        for (String name : state.groups().changedSince(before.groups())) {
            GroupMetadata old = before.group(name);
            if (last != null && root.leader() == root.id()) {
                PlacementLogger.onChange(old, state.group(name), old == null ? Duration.ZERO : moveMonitor.ageOf(old));
            }
            moveMonitor.onChange(old, state.group(name));
        }
        if (!before.paused()) {
            pausedNanos = timing.nanoTime();
        }
        if (!started && (isConfigured || state.hasAssignments() || state.deleted() > 0)) {
            started = true;
            // Plan periodically, because hosts fail and return without any change to the cluster's catalogue of groups.
            worker.repeat(this::check, timing.electionNanos());
        }
        if (isUrgent) {
            check();
        }
    }

    private void check() {
        if (busy) {
            outdated = true;
        } else if (started && root.leader() == root.id()) {
            busy = true;
            outdated = false;
            placementInfo.ask(lacksHeap, this::plan);
        } else {
            moveMonitor.renewPatience();
            lacksHeap = false;
            awaitingNewHost = Set.of();
            warnings = List.of();
        }
    }

    private void plan(HostZonesAndCapacities answers) {
        try {
            GroupCatalogueState state = catalogue.get();
            begin(overview(state, answers, moveMonitor.judge(state, answers)));
        } catch (RuntimeException e) {
            // Report an exception from the planner as a warning, instead of letting it stop this host. The next leader
            // of the root group would hit the same bug and stop too, and so on.
            List<String> failure = List.of("replicas cannot move, because planning failed with " + e);
            if (!failure.equals(warnings)) {
                LOG.error("the planning of moves has failed", e);
            }
            warnings = failure;
            endRound();
        }
    }

    private void begin(PlacementStatusBuilder overview) {
        warnings = warningsOf(overview);
        lacksHeap = overview.plan().lacksHeap();
        awaitingNewHost = overview.plan().awaitingNewHost();
        List<Rearrange.Step> steps = overview.plan().due();
        List<Dropped.Stop> orphans = orphans(overview.state());
        if (!orphans.isEmpty()) {
            commands.proposeOwn(
                    new Dropped(orphans), ReplyCallbackFactory.of(result -> endRound(), failure -> endRound()));
        } else if (steps.isEmpty() || updater.hold().isHeld()) {
            endRound();
        } else {
            // Do not retry on failure: the next round plans again anyway.
            commands.proposeOwn(
                    new Rearrange(steps),
                    ReplyCallbackFactory.of(
                            result -> endRound(overview, result.equals(GroupCatalogue.ACCEPTED)),
                            failure -> endRound(overview, false)));
        }
    }

    private List<String> warningsOf(PlacementStatusBuilder overview) {
        List<String> obstacles = overview.obstacles();
        List<String> all = new ArrayList<>(
                obstacles.size() <= MAX_WARNINGS
                        ? obstacles
                        : List.of(
                                obstacles.get(0),
                                obstacles.size() - 1
                                        + " more problems block the placement of replicas; `cluster placement` lists them"));
        if (overview.state().paused() && timing.nanoTime() - pausedNanos >= LONG_PAUSE_NANOS) {
            all.add("moves have been paused for over an hour; run `cluster resume-moves` to resume them");
        }
        return all;
    }

    /**
     * Creates "replica has stopped" reports on behalf of hosts that have been removed from the cluster. The deletion of
     * a group waits for such a report from each of the group's hosts, and a removed host would never send one.
     */
    private List<Dropped.Stop> orphans(GroupCatalogueState state) {
        Set<Long> members = hosts.get().table().members().keySet();
        return state.deletions().pending().values().stream()
                .flatMap(deletion -> deletion.awaited().stream()
                        .filter(host -> !members.contains(host))
                        .map(host -> new Dropped.Stop(
                                deletion.metadata().name(), deletion.metadata().id(), host, 0)))
                .toList();
    }

    /**
     * Ends a planning round. Writes a log message for each planned placement change that the cluster's catalogue of
     * groups accepted; the catalogue may have rejected others. Thread-safe.
     */
    private void endRound(PlacementStatusBuilder overview, boolean tookAll) {
        worker.execute(() -> {
            for (Rearrange.Step step : overview.plan().due()) {
                String name = step.expected().name();
                GroupMetadata group = catalogue.get().group(name);
                if (tookAll
                        || (group != null
                                && group.hosts(false).equals(step.layout().hosts()))) {
                    PlacementLogger.onStep(
                            step,
                            overview.survey(),
                            overview.plan().reasons().getOrDefault(name, "the voting hosts have changed"));
                }
            }
        });
        endRound();
    }

    /**
     * Allows the next planning run after a short delay. The delay lets one run handle the changes of several groups.
     * Thread-safe.
     */
    private void endRound() {
        worker.schedule(
                () -> {
                    busy = false;
                    if (outdated) {
                        check();
                    }
                },
                timing.tickNanos() / 2);
    }

    private PlacementStatusBuilder overview(
            GroupCatalogueState state, HostZonesAndCapacities answers, Map<Long, String> failed) {
        return new PlacementStatusBuilder(
                state, answers, new PlacementPlanner(state, answers).plan(failed), removesLostHosts);
    }

    /** Replies with the placement status. Without a majority of the hosts, the status says that it may be stale. */
    public void status(Reply<PlacementStatus> reply) {
        if (root.get() == null || root.hasStopped()) {
            reply.failed(root.notRunning());
            return;
        }
        Consumer<List<String>> ask = doubts -> updater.survey(
                reply,
                answers ->
                        reply.done(overview(catalogue.get(), answers, Map.of()).status(doubts, moveMonitor::ageOf)));
        updater.catchUp(
                timing.nanoTime() + Math.min(timing.requestNanos() / 4, MAX_CATCH_UP_NANOS),
                ReplyCallbackFactory.of(
                        state -> ask.accept(List.of()),
                        failure -> worker.execute(() -> ask.accept(List.of(failure.text()
                                + ", so its list of groups may be out of date, and nothing can move")))));
    }
}
