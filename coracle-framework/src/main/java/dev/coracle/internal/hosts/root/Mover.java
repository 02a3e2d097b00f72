package dev.coracle.internal.hosts.root;

import dev.coracle.PlacementStatus;
import dev.coracle.World;
import dev.coracle.internal.base.Done;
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
import dev.coracle.internal.hosts.planner.Plan;
import dev.coracle.internal.hosts.planner.Planner;
import dev.coracle.internal.hosts.planner.Survey;
import dev.coracle.internal.local.NodeSlot;
import dev.coracle.internal.settings.Timing;
import dev.coracle.internal.state.Membership;
import dev.coracle.node.Reply;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs the planner's steps while this host leads the root group, and serves operators' requests about moves. A new leader needs nothing
 * of its predecessor but the catalogue. Confined to the root group's worker, except for the public methods.
 */
public final class Mover {
    private static final Logger LOG = LoggerFactory.getLogger(Logging.NAME);

    /** A move is undone when its target has been in trouble for this many election timeouts, which is longer than a restart takes. */
    private static final int PATIENCE_TIMEOUTS = 20;

    /** The target of an undone move gets no replica for this many election timeouts. Otherwise a state that does not fit there would be sent again and again. */
    private static final int AVOIDED_TIMEOUTS = 120;

    private static final int MAX_WARNINGS = 3;

    private final Supplier<CatalogueState> catalogue;
    private final NodeSlot root;
    private final CommandSender<CatalogueCommand, String> commands;
    private final HostSurvey survey;
    private final CatalogueEditor editor;
    private final Supplier<Membership> hosts;
    private final World.Worker worker;
    private final Timing timing;

    /** Whether a type of this host has a number of replicas. */
    private final boolean hasReplicaCounts;

    /** Since when the target of a group's move has had trouble, by the id of the group. */
    private final Map<Long, Long> troubleNanos = new HashMap<>();

    /** Until when a host gets no replica, by its id. */
    private final Map<Long, Long> avoidedNanos = new HashMap<>();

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
            boolean hasReplicaCounts) {
        this.catalogue = catalogue;
        this.root = root;
        this.commands = commands;
        this.survey = survey;
        this.editor = editor;
        this.hosts = hosts;
        this.worker = worker;
        this.timing = timing;
        this.hasReplicaCounts = hasReplicaCounts;
    }

    List<String> warnings() {
        return warnings;
    }

    /**
     * Called with each state of the catalogue. A cluster without assignments, replica counts or deletions does nothing.
     *
     * @param isUrgent false if groups were merely created or deleted, which can wait for the next regular round
     */
    void onState(CatalogueState state, boolean isUrgent) {
        if (!started && (hasReplicaCounts || state.hasAssignments() || state.deleted() > 0)) {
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
            survey.ask(this::plan);
        } else {
            troubleNanos.clear();
            warnings = List.of();
        }
    }

    private void plan(Survey answers) {
        try {
            begin(overview(answers));
        } catch (RuntimeException e) {
            // Uncaught, a bug of the planner would stop this host, and then each later leader of the root group.
            List<String> failure = List.of("no replicas move, since the planning has failed with " + e);
            if (!failure.equals(warnings)) {
                LOG.error("the planning of moves has failed", e);
            }
            warnings = failure;
            endRound();
        }
    }

    private void begin(Overview overview) {
        List<String> obstacles = overview.obstacles();
        warnings = obstacles.size() <= MAX_WARNINGS
                ? obstacles
                : List.of(
                        obstacles.get(0),
                        obstacles.size() - 1
                                + " more obstacles keep groups from their hosts; `cluster placement` lists them");
        List<Rearrange.Step> steps = overview.plan().due();
        List<Dropped.Stop> orphans = orphans(overview.state());
        if (!orphans.isEmpty()) {
            commands.proposeOwn(new Dropped(orphans), Replies.of(result -> endRound(), failure -> endRound()));
        } else if (steps.isEmpty() || overview.state().paused() || editor.hold().isHeld()) {
            endRound();
        } else {
            // The next round plans again whatever the outcome.
            commands.proposeOwn(new Rearrange(steps), Replies.of(result -> endRound(), failure -> endRound()));
        }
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

    /** The pause lets the changes of several groups share a round. Thread-safe. */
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

    private Overview overview(Survey answers) {
        CatalogueState state = catalogue.get();
        Set<Long> failed = root.leader() == root.id() ? failedMoves(state, answers) : Set.of();
        Plan plan = planner(state, answers).plan(failed);
        return new Overview(state, answers, Set.copyOf(avoidedNanos.keySet()), plan);
    }

    private Planner planner(CatalogueState state, Survey answers) {
        long nowNanos = timing.nanoTime();
        avoidedNanos.values().removeIf(untilNanos -> nowNanos - untilNanos >= 0);
        return new Planner(state, answers, avoidedNanos.keySet());
    }

    private Set<Long> failedMoves(CatalogueState state, Survey answers) {
        long nowNanos = timing.nanoTime();
        Set<Long> troubled = new HashSet<>();
        Set<Long> failed = new HashSet<>();
        for (GroupRow row : state.groups().values()) {
            if (Overview.troubleOfMove(row, answers) != null) {
                troubled.add(row.id());
                if (nowNanos - troubleNanos.computeIfAbsent(row.id(), id -> nowNanos)
                        >= PATIENCE_TIMEOUTS * timing.electionNanos()) {
                    failed.add(row.id());
                    if (answers.answers(row.target())) {
                        avoidedNanos.put(row.target(), nowNanos + AVOIDED_TIMEOUTS * timing.electionNanos());
                    }
                }
            }
        }
        troubleNanos.keySet().retainAll(troubled);
        return failed;
    }

    // ---- operators' requests

    /** Replies also without a majority of the hosts, and then says so. */
    public void status(Reply<PlacementStatus> reply) {
        if (root.get() == null || root.hasStopped()) {
            reply.failed(root.notRunning());
            return;
        }
        Consumer<List<String>> ask = doubts ->
                editor.survey(reply, answers -> reply.done(overview(answers).status(doubts)));
        editor.catchUp(
                timing.nanoTime() + timing.requestNanos() / 4,
                Replies.of(
                        state -> ask.accept(List.of()),
                        failure -> worker.execute(() -> ask.accept(List.of(failure.text()
                                + ", so its list of groups may be out of date, and nothing can move")))));
    }

    /** Replies once the move has begun. */
    public void move(String group, long from, long to, Reply<Done> reply) {
        if (editor.hold().isHeld()) {
            editor.hold().delay(timing.requestDeadlineNanos(), () -> moveNow(group, from, to, reply));
        } else {
            moveNow(group, from, to, reply);
        }
    }

    private void moveNow(String group, long from, long to, Reply<Done> reply) {
        editor.catchUp(
                timing.nanoTime() + timing.requestNanos() / 4,
                Replies.onDone(
                        reply,
                        current -> editor.survey(reply, answers -> {
                            CatalogueState state = catalogue.get();
                            propose(
                                    new Rearrange(
                                            List.of(planner(state, answers).move(state.require(group), from, to))),
                                    reply);
                        })));
    }

    /** Stops or resumes the planning of moves. */
    public void setPaused(boolean paused, Reply<Done> reply) {
        propose(new CatalogueCommand.Pause(paused), reply);
    }

    private void propose(CatalogueCommand command, Reply<Done> reply) {
        commands.proposeOwn(
                command,
                Replies.of(
                        result -> {
                            if (result.equals(Catalogue.ACCEPTED)) {
                                reply.done(Done.DONE);
                            } else {
                                reply.failed(Replies.refused(result));
                            }
                        },
                        reply::failed));
    }
}
