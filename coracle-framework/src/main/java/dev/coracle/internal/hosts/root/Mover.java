package dev.coracle.internal.hosts.root;

import dev.coracle.PlacementStatus;
import dev.coracle.World;
import dev.coracle.internal.base.Logging;
import dev.coracle.internal.base.Replies;
import dev.coracle.internal.catalogue.Catalogue;
import dev.coracle.internal.catalogue.CatalogueCommand;
import dev.coracle.internal.catalogue.CatalogueCommand.Dropped;
import dev.coracle.internal.catalogue.CatalogueCommand.Rearrange;
import dev.coracle.internal.catalogue.CatalogueState;
import dev.coracle.internal.catalogue.GroupRow;
import dev.coracle.internal.command.CommandSender;
import dev.coracle.internal.hosts.planner.Overview;
import dev.coracle.internal.hosts.planner.Planner;
import dev.coracle.internal.hosts.planner.Survey;
import dev.coracle.internal.local.NodeSlot;
import dev.coracle.internal.settings.Timing;
import dev.coracle.internal.state.Membership;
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
 * Logs the planner's steps while this host leads the root group, and reports the placement. A new leader needs nothing
 * of its predecessor but the catalogue. Confined to the root group's worker, except for the public methods.
 */
public final class Mover {
    private static final Logger LOG = LoggerFactory.getLogger(Logging.NAME);

    /** A status must show an outage, so it waits no longer for a majority of the hosts. */
    private static final long MAX_CATCH_UP_NANOS = TimeUnit.MILLISECONDS.toNanos(1_500);

    private static final long LONG_PAUSE_NANOS = TimeUnit.HOURS.toNanos(1);

    private static final int MAX_WARNINGS = 3;

    private final Supplier<CatalogueState> catalogue;
    private final NodeSlot root;
    private final CommandSender<CatalogueCommand, String> commands;
    private final HostSurvey survey;
    private final CatalogueEditor editor;
    private final Supplier<Membership> hosts;
    private final World.Worker worker;
    private final Timing timing;

    private final MoveWatch watch;

    /** Whether this host has a zone, or a type with a number of replicas. */
    private final boolean isConfigured;

    /** Whether the next round asks the hosts to refine the estimated sizes of their replicas. */
    private boolean lacksHeap;

    /** When this host has learned of the pause, if there is one. */
    private long pausedNanos;

    private boolean started;

    /** Whether a round is under way, and whether the catalogue has changed since that began. */
    private boolean busy;

    private boolean outdated;
    private volatile List<String> warnings = List.of();

    Mover(
            Supplier<CatalogueState> catalogue,
            NodeSlot root,
            CommandSender<CatalogueCommand, String> commands,
            HostSurvey survey,
            CatalogueEditor editor,
            Supplier<Membership> hosts,
            World.Worker worker,
            Timing timing,
            MoveWatch watch,
            boolean isConfigured) {
        this.catalogue = catalogue;
        this.root = root;
        this.commands = commands;
        this.survey = survey;
        this.editor = editor;
        this.hosts = hosts;
        this.worker = worker;
        this.timing = timing;
        this.watch = watch;
        this.isConfigured = isConfigured;
    }

    List<String> warnings() {
        return warnings;
    }

    /**
     * Called with each state of the catalogue. A cluster without assignments, replica counts, zones or deletions plans nothing.
     *
     * @param last null for the first state
     * @param isUrgent false if groups were merely created or deleted, which can wait for the next regular round
     */
    void onState(@Nullable CatalogueState last, CatalogueState state, boolean isUrgent) {
        CatalogueState before = Objects.requireNonNullElse(last, CatalogueState.EMPTY);
        for (String name : state.groups().changedSince(before.groups())) {
            GroupRow old = before.group(name);
            if (last != null && root.leader() == root.id()) {
                PlacementLog.onChange(old, state.group(name), old == null ? Duration.ZERO : watch.ageOf(old));
            }
            watch.onChange(old, state.group(name));
        }
        if (!before.paused()) {
            pausedNanos = timing.nanoTime();
        }
        if (!started && (isConfigured || state.hasAssignments() || state.deleted() > 0)) {
            started = true;
            // Hosts come and go without a change of the catalogue.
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
            survey.ask(lacksHeap, this::plan);
        } else {
            watch.renewPatience();
            lacksHeap = false;
            warnings = List.of();
        }
    }

    private void plan(Survey answers) {
        try {
            CatalogueState state = catalogue.get();
            begin(overview(state, answers, watch.judge(state, answers)));
        } catch (RuntimeException e) {
            // A bug of the planner must not stop this host, since each later leader of the root group would stop too.
            List<String> failure = List.of("no replicas move, since the planning has failed with " + e);
            if (!failure.equals(warnings)) {
                LOG.error("the planning of moves has failed", e);
            }
            warnings = failure;
            endRound();
        }
    }

    private void begin(Overview overview) {
        warnings = warningsOf(overview);
        lacksHeap = overview.plan().lacksHeap();
        List<Rearrange.Step> steps = overview.plan().due();
        List<Dropped.Stop> orphans = orphans(overview.state());
        if (!orphans.isEmpty()) {
            commands.proposeOwn(new Dropped(orphans), Replies.of(result -> endRound(), failure -> endRound()));
        } else if (steps.isEmpty() || editor.hold().isHeld()) {
            endRound();
        } else {
            // The next round plans again whatever the outcome.
            commands.proposeOwn(
                    new Rearrange(steps),
                    Replies.of(
                            result -> endRound(overview, result.equals(Catalogue.ACCEPTED)),
                            failure -> endRound(overview, false)));
        }
    }

    private List<String> warningsOf(Overview overview) {
        List<String> obstacles = overview.obstacles();
        List<String> all = new ArrayList<>(
                obstacles.size() <= MAX_WARNINGS
                        ? obstacles
                        : List.of(
                                obstacles.get(0),
                                obstacles.size() - 1
                                        + " more obstacles keep groups from their hosts; `cluster placement` lists them"));
        if (overview.state().paused() && timing.nanoTime() - pausedNanos >= LONG_PAUSE_NANOS) {
            all.add("moves have been paused for over an hour; `cluster resume-moves` ends that");
        }
        return all;
    }

    /** The replicas of deleted groups whose hosts were removed, and so will never report them. */
    private List<Dropped.Stop> orphans(CatalogueState state) {
        Set<Long> members = hosts.get().table().members().keySet();
        return state.deletions().pending().values().stream()
                .flatMap(deletion -> deletion.awaited().stream()
                        .filter(host -> !members.contains(host))
                        .map(host -> new Dropped.Stop(
                                deletion.row().name(), deletion.row().id(), host, 0)))
                .toList();
    }

    /** The catalogue may have taken only some of the steps. Thread-safe. */
    private void endRound(Overview overview, boolean tookAll) {
        worker.execute(() -> {
            for (Rearrange.Step step : overview.plan().due()) {
                String name = step.expected().name();
                GroupRow row = catalogue.get().group(name);
                if (tookAll
                        || (row != null && row.hosts(false).equals(step.layout().hosts()))) {
                    PlacementLog.onStep(
                            step,
                            overview.survey(),
                            overview.plan().reasons().getOrDefault(name, "the hosts that vote have changed"));
                }
            }
        });
        endRound();
    }

    /** The delay lets the changes of several groups share a round. Thread-safe. */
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

    private static Overview overview(CatalogueState state, Survey answers, Map<Long, String> failed) {
        return new Overview(state, answers, new Planner(state, answers).plan(failed));
    }

    /** Replies also without a majority of the hosts, and then says so. */
    public void status(Reply<PlacementStatus> reply) {
        if (root.get() == null || root.hasStopped()) {
            reply.failed(root.notRunning());
            return;
        }
        Consumer<List<String>> ask = doubts -> editor.survey(
                reply,
                answers ->
                        reply.done(overview(catalogue.get(), answers, Map.of()).status(doubts, watch::ageOf)));
        editor.catchUp(
                timing.nanoTime() + Math.min(timing.requestNanos() / 4, MAX_CATCH_UP_NANOS),
                Replies.of(
                        state -> ask.accept(List.of()),
                        failure -> worker.execute(() -> ask.accept(List.of(failure.text()
                                + ", so its list of groups may be out of date, and nothing can move")))));
    }
}
