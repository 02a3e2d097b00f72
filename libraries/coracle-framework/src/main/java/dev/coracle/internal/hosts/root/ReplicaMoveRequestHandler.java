package dev.coracle.internal.hosts.root;

import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.foundation.settings.MemberTiming;
import dev.coracle.internal.hosts.catalogue.GroupCatalogue;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueCommand;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueCommand.Rearrange;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueState;
import dev.coracle.internal.hosts.catalogue.GroupMetadata;
import dev.coracle.internal.hosts.planner.HostZonesAndCapacities;
import dev.coracle.internal.hosts.planner.PlacementPlanner;
import dev.coracle.internal.requests.command.CommandSender;
import dev.coracle.node.Reply;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Supplier;

/**
 * Handles operators' requests to start, cancel or pause replica moves. Logging such a request can raise the format
 * level (the data format version that all hosts must support), so a request that changes nothing is not logged.
 * Thread-safe.
 */
public final class ReplicaMoveRequestHandler {
    private static final String CANCELLED = "an operator has cancelled it";

    private final CommandSender<GroupCatalogueCommand, String> commands;
    private final GroupCatalogueUpdater updater;
    private final HostPlacementInfoCollector placementInfo;
    private final ReplicaMoveMonitor moveMonitor;
    private final MemberTiming timing;

    ReplicaMoveRequestHandler(
            CommandSender<GroupCatalogueCommand, String> commands,
            GroupCatalogueUpdater updater,
            HostPlacementInfoCollector placementInfo,
            ReplicaMoveMonitor moveMonitor) {
        this.commands = commands;
        this.updater = updater;
        this.placementInfo = placementInfo;
        this.moveMonitor = moveMonitor;
        timing = updater.timing();
    }

    /** Starts to move a group's replica between two hosts, and replies once the move has begun. */
    public void move(String group, long from, long to, Reply<VoidResult> reply) {
        rearrange(
                group, (planner, metadata) -> planner.move(metadata, from, to), "an operator has asked for it", reply);
    }

    /**
     * Cancels a group's replica move. Replies once the cluster's catalogue of groups marks the new replica, on the
     * move's target host, for removal.
     */
    public void cancel(String group, Reply<VoidResult> reply) {
        rearrange(
                group,
                (planner, metadata) -> {
                    Rearrange.Step step = planner.cancel(metadata);
                    moveMonitor.onCancel(metadata, CANCELLED);
                    return step;
                },
                CANCELLED,
                reply);
    }

    /** Pauses or resumes automatic replica moves. */
    public void setPaused(boolean paused, Reply<VoidResult> reply) {
        updater.catchUp(timing.nanoTime() + timing.requestNanos() / 2, ReplyCallbackFactory.onDone(reply, state -> {
            if (state.paused() == paused) {
                reply.done(VoidResult.DONE);
            } else {
                propose(new GroupCatalogueCommand.Pause(paused), () -> {}, reply);
            }
        }));
    }

    /**
     * Checks that the replicas on the hosts {@code drained} can move to the remaining voters. If they cannot, fails
     * {@code caller}, which prevents the demotion of those hosts.
     */
    void checkDrain(List<Long> drained, List<Long> voters, long deadlineNanos, Reply<VoidResult> caller) {
        Reply<VoidResult> reply = updater.bounded(deadlineNanos, caller);
        updater.schedule(
                () -> plan(() -> updater.state().withHosts(voters), reply, (planner, answers) -> {
                    for (long id : drained) {
                        if (updater.state().paused() && answers.answers(id)) {
                            throw new IllegalArgumentException("moves are paused, so " + MemberIds.hostNameOf(id)
                                    + " cannot be drained; run `cluster resume-moves` first");
                        }
                    }
                    planner.requireRoomFor(drained);
                    reply.done(VoidResult.DONE);
                }),
                0);
    }

    private void rearrange(
            String group,
            BiFunction<PlacementPlanner, GroupMetadata, Rearrange.Step> decision,
            String reason,
            Reply<VoidResult> reply) {
        BiConsumer<PlacementPlanner, HostZonesAndCapacities> decide = (planner, answers) -> {
            Rearrange.Step step = decision.apply(planner, updater.state().require(group));
            propose(new Rearrange(List.of(step)), () -> PlacementLogger.onStep(step, answers, reason), reply);
        };
        Runnable begin = () -> updater.catchUp(
                timing.nanoTime() + timing.requestNanos() / 4,
                ReplyCallbackFactory.onDone(reply, current -> plan(updater::state, reply, decide)));
        if (updater.hold().isHeld()) {
            updater.hold().delay(timing.requestDeadlineNanos(), begin);
        } else {
            begin.run();
        }
    }

    /**
     * Collects placement information from all hosts, and passes it to {@code decide} together with a planner. If
     * {@code decide} throws an exception, the operator's request is refused.
     */
    private void plan(
            Supplier<GroupCatalogueState> state,
            Reply<?> reply,
            BiConsumer<PlacementPlanner, HostZonesAndCapacities> decide) {
        long retryNanos = Math.min(2 * timing.electionNanos(), timing.requestNanos() / 4);
        plan(state, false, timing.nanoTime() + retryNanos, reply, decide);
    }

    /**
     * Collects placement information from all hosts, and passes it to {@code decide}. If {@code decide} fails because a
     * replica seems too large for a host's heap, retries until {@code retryUntilNanos}. A long log inflates a replica's
     * estimated size, so a retry can succeed after the hosts have taken snapshots.
     */
    private void plan(
            Supplier<GroupCatalogueState> state,
            boolean refine,
            long retryUntilNanos,
            Reply<?> reply,
            BiConsumer<PlacementPlanner, HostZonesAndCapacities> decide) {
        placementInfo.ask(refine, answers -> {
            PlacementPlanner planner = new PlacementPlanner(state.get(), answers);
            try {
                decide.accept(planner, answers);
            } catch (RuntimeException impossible) {
                if (planner.lacksHeap() && timing.nanoTime() - retryUntilNanos < 0) {
                    updater.schedule(() -> plan(state, true, retryUntilNanos, reply, decide), timing.tickNanos());
                } else {
                    reply.failed(ReplyCallbackFactory.refused(String.valueOf(impossible.getMessage())));
                }
            }
        });
    }

    private void propose(GroupCatalogueCommand command, Runnable onAccepted, Reply<VoidResult> reply) {
        commands.proposeOwn(command, ReplyCallbackFactory.onDone(reply, result -> {
            if (result.equals(GroupCatalogue.ACCEPTED)) {
                onAccepted.run();
                reply.done(VoidResult.DONE);
            } else {
                reply.failed(ReplyCallbackFactory.refused(result));
            }
        }));
    }
}
