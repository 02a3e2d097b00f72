package dev.coracle.internal.hosts.root;

import dev.coracle.internal.base.Done;
import dev.coracle.internal.base.Ids;
import dev.coracle.internal.base.Replies;
import dev.coracle.internal.catalogue.Catalogue;
import dev.coracle.internal.catalogue.CatalogueCommand;
import dev.coracle.internal.catalogue.CatalogueCommand.Rearrange;
import dev.coracle.internal.catalogue.CatalogueState;
import dev.coracle.internal.catalogue.GroupRow;
import dev.coracle.internal.command.CommandSender;
import dev.coracle.internal.hosts.planner.Planner;
import dev.coracle.internal.hosts.planner.Survey;
import dev.coracle.internal.settings.Timing;
import dev.coracle.node.Reply;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Supplier;

/**
 * Handles operators' requests to start, cancel or pause replica moves. A request that changes nothing writes no log
 * entry, and so does not raise the format level. Thread-safe.
 */
public final class MoveRequests {
    private static final String CANCELLED = "an operator has cancelled it";

    private final CommandSender<CatalogueCommand, String> commands;
    private final CatalogueEditor editor;
    private final HostSurvey survey;
    private final MoveWatch watch;
    private final Timing timing;

    MoveRequests(
            CommandSender<CatalogueCommand, String> commands,
            CatalogueEditor editor,
            HostSurvey survey,
            MoveWatch watch) {
        this.commands = commands;
        this.editor = editor;
        this.survey = survey;
        this.watch = watch;
        timing = editor.timing();
    }

    /** Starts to move a group's replica between two hosts, and replies once the move has begun. */
    public void move(String group, long from, long to, Reply<Done> reply) {
        rearrange(group, (planner, row) -> planner.move(row, from, to), "an operator has asked for it", reply);
    }

    /** Cancels a group's move, and replies once the target is marked as leaving. */
    public void cancel(String group, Reply<Done> reply) {
        rearrange(
                group,
                (planner, row) -> {
                    Rearrange.Step step = planner.cancel(row);
                    watch.onCancel(row, CANCELLED);
                    return step;
                },
                CANCELLED,
                reply);
    }

    /** Pauses or resumes automatic replica moves. */
    public void setPaused(boolean paused, Reply<Done> reply) {
        editor.catchUp(timing.nanoTime() + timing.requestNanos() / 2, Replies.onDone(reply, state -> {
            if (state.paused() == paused) {
                reply.done(Done.DONE);
            } else {
                propose(new CatalogueCommand.Pause(paused), () -> {}, reply);
            }
        }));
    }

    /**
     * Checks that the replicas of the drained hosts can move to the remaining voters, and otherwise refuses to demote
     * those hosts.
     */
    void checkDrain(List<Long> drained, List<Long> voters, long deadlineNanos, Reply<Done> caller) {
        Reply<Done> reply = editor.bounded(deadlineNanos, caller);
        editor.schedule(
                () -> plan(() -> editor.state().withHosts(voters), reply, (planner, answers) -> {
                    for (long id : drained) {
                        if (editor.state().paused() && answers.answers(id)) {
                            throw new IllegalArgumentException("moves are paused, so " + Ids.nameOf(id)
                                    + " cannot give up its replicas; resume them first");
                        }
                    }
                    planner.requireRoomFor(drained);
                    reply.done(Done.DONE);
                }),
                0);
    }

    private void rearrange(
            String group, BiFunction<Planner, GroupRow, Rearrange.Step> decision, String reason, Reply<Done> reply) {
        BiConsumer<Planner, Survey> decide = (planner, answers) -> {
            Rearrange.Step step = decision.apply(planner, editor.state().require(group));
            propose(new Rearrange(List.of(step)), () -> PlacementLog.onStep(step, answers, reason), reply);
        };
        Runnable begin = () -> editor.catchUp(
                timing.nanoTime() + timing.requestNanos() / 4,
                Replies.onDone(reply, current -> plan(editor::state, reply, decide)));
        if (editor.hold().isHeld()) {
            editor.hold().delay(timing.requestDeadlineNanos(), begin);
        } else {
            begin.run();
        }
    }

    /** Surveys the hosts and calls {@code decide}, which refuses the request by throwing an exception. */
    private void plan(Supplier<CatalogueState> state, Reply<?> reply, BiConsumer<Planner, Survey> decide) {
        long retryNanos = Math.min(2 * timing.electionNanos(), timing.requestNanos() / 4);
        plan(state, false, timing.nanoTime() + retryNanos, reply, decide);
    }

    /**
     * Surveys and decides, and retries for a while if a heap seems too small. A long log inflates a replica's estimated
     * size until the hosts take snapshots.
     */
    private void plan(
            Supplier<CatalogueState> state,
            boolean refine,
            long retryUntilNanos,
            Reply<?> reply,
            BiConsumer<Planner, Survey> decide) {
        survey.ask(refine, answers -> {
            Planner planner = new Planner(state.get(), answers);
            try {
                decide.accept(planner, answers);
            } catch (RuntimeException impossible) {
                if (planner.lacksHeap() && timing.nanoTime() - retryUntilNanos < 0) {
                    editor.schedule(() -> plan(state, true, retryUntilNanos, reply, decide), timing.tickNanos());
                } else {
                    reply.failed(Replies.refused(String.valueOf(impossible.getMessage())));
                }
            }
        });
    }

    private void propose(CatalogueCommand command, Runnable onAccepted, Reply<Done> reply) {
        commands.proposeOwn(command, Replies.onDone(reply, result -> {
            if (result.equals(Catalogue.ACCEPTED)) {
                onAccepted.run();
                reply.done(Done.DONE);
            } else {
                reply.failed(Replies.refused(result));
            }
        }));
    }
}
