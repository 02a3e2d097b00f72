package dev.coracle.internal.hosts.root;

import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.settings.MemberTiming;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.hosts.backup.GroupCatalogueChangeDelayer;
import dev.coracle.internal.hosts.catalogue.GroupCatalogue;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueCommand;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueState;
import dev.coracle.internal.hosts.planner.HostZonesAndCapacities;
import dev.coracle.internal.requests.command.CommandSender;
import dev.coracle.internal.requests.local.DeferredRaftNodeReference;
import dev.coracle.internal.requests.retry.RetryAndDeadlineScheduler;
import dev.coracle.node.Failure;
import dev.coracle.node.RaftNode;
import dev.coracle.node.Reply;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Applies requested changes to the catalogue, with retries. Thread-safe. Callbacks run on the root group's worker
 * thread.
 */
public final class GroupCatalogueUpdater {
    /**
     * Chooses the command that makes a requested change to the cluster's group metadata, given the current metadata.
     */
    public interface Decision {
        /**
         * Returns the command to propose, or null if the cluster's catalogue of groups needs no further change. This
         * method is called again if the catalogue changed before the command was applied, or if the command's outcome
         * is unknown.
         *
         * @throws IllegalArgumentException to refuse the requested change
         */
        @Nullable
        GroupCatalogueCommand decide(GroupCatalogueState state, HostZonesAndCapacities answers);
    }

    private final Supplier<GroupCatalogueState> catalogue;
    private final DeferredRaftNodeReference root;
    private final CommandSender<GroupCatalogueCommand, String> commands;
    private final HostPlacementInfoCollector placementInfo;
    private final World.Worker worker;
    private final RetryAndDeadlineScheduler timer;
    private final MemberTiming timing;
    private final GroupCatalogueChangeDelayer changeDelayer;

    GroupCatalogueUpdater(
            Supplier<GroupCatalogueState> catalogue,
            DeferredRaftNodeReference root,
            CommandSender<GroupCatalogueCommand, String> commands,
            HostPlacementInfoCollector placementInfo,
            World.Worker worker,
            RetryAndDeadlineScheduler timer,
            MemberTiming timing) {
        this.catalogue = catalogue;
        this.root = root;
        this.commands = commands;
        this.placementInfo = placementInfo;
        this.worker = worker;
        this.timer = timer;
        this.timing = timing;
        changeDelayer = new GroupCatalogueChangeDelayer(timing, worker);
    }

    public GroupCatalogueChangeDelayer hold() {
        return changeDelayer;
    }

    public GroupCatalogueState state() {
        return catalogue.get();
    }

    public MemberTiming timing() {
        return timing;
    }

    /**
     * Runs a task on the worker thread after a delay. The task is dropped if the host stops. A request that depends on
     * the task must therefore wrap its reply with {@link #bounded}, which fails the reply in that case.
     */
    public void schedule(Runnable task, long delayNanos) {
        worker.schedule(task, delayNanos);
    }

    /**
     * Returns a wrapper that completes {@code reply} at most once. The wrapper fails the reply if the deadline passes
     * or the host stops.
     */
    public <T> Reply<T> bounded(long deadlineNanos, Reply<T> reply) {
        Reply<T> once = ReplyCallbackFactory.once(reply);
        if (root.hasStopped()) {
            once.failed(root.notRunning());
        }
        timer.schedule(
                () -> once.failed(ReplyCallbackFactory.failure(
                        Failure.Kind.TIMED_OUT,
                        (root.hasStopped() ? "the host has stopped" : "the hosts have not finished in time")
                                + "; retry the request")),
                Math.max(0, deadlineNanos - timing.nanoTime()));
        return once;
    }

    /**
     * Replies with this host's catalogue once it has all changes made before this call. Fails without a majority of the
     * hosts.
     */
    public void catchUp(long deadlineNanos, Reply<GroupCatalogueState> reply) {
        RaftNode node = root.get();
        if (root.hasStopped()) {
            reply.failed(root.notRunning());
        } else if (node == null) {
            // The root group's node starts only after the other initial hosts have confirmed this host's ID. Retry
            // until then.
            retry(deadlineNanos, reply, root.notRunning());
        } else {
            Failure alone = ReplyCallbackFactory.failure(
                    Failure.Kind.NO_LEADER, MemberIds.hostNameOf(root.id()) + " cannot reach a majority of the hosts");
            node.read(
                    deadlineNanos,
                    ReplyCallbackFactory.of(
                            index -> worker.execute(() -> reply.done(state())),
                            failure -> worker.execute(() -> retry(deadlineNanos, reply, alone))));
        }
    }

    private void retry(long deadlineNanos, Reply<GroupCatalogueState> reply, Failure otherwise) {
        if (deadlineNanos - timing.nanoTime() > timing.tickNanos()) {
            worker.schedule(() -> catchUp(deadlineNanos, reply), timing.tickNanos());
        } else {
            reply.failed(otherwise);
        }
    }

    /**
     * Collects the placement information of all hosts, and passes it to {@code next}. If {@code next} throws,
     * {@code reply} fails with a refusal.
     */
    void survey(Reply<?> reply, Consumer<HostZonesAndCapacities> next) {
        placementInfo.ask(answers -> {
            try {
                next.accept(answers);
            } catch (RuntimeException impossible) {
                reply.failed(ReplyCallbackFactory.refused(String.valueOf(impossible.getMessage())));
            }
        });
    }

    /**
     * Makes the catalogue change that {@code decision} chooses. Completes {@code reply} with a state of the group
     * catalogue that includes the change.
     */
    public void change(long deadlineNanos, Decision decision, Reply<GroupCatalogueState> reply) {
        if (changeDelayer.isHeld()) {
            changeDelayer.delay(deadlineNanos, () -> changeNow(deadlineNanos, decision, reply));
        } else {
            changeNow(deadlineNanos, decision, reply);
        }
    }

    private void changeNow(long deadlineNanos, Decision decision, Reply<GroupCatalogueState> reply) {
        long leftNanos = deadlineNanos - timing.nanoTime();
        if (leftNanos <= 0) {
            reply.failed(ReplyCallbackFactory.failure(
                    Failure.Kind.TIMED_OUT, "the hosts have not agreed in time; retry the request"));
            return;
        }
        catchUp(
                deadlineNanos - leftNanos / 4,
                ReplyCallbackFactory.onDone(
                        reply,
                        current -> survey(reply, answers -> {
                            GroupCatalogueState state = state();
                            GroupCatalogueCommand command = decision.decide(state, answers);
                            if (command == null) {
                                reply.done(state);
                            } else {
                                propose(
                                        command,
                                        deadlineNanos,
                                        reply,
                                        tried -> changeNow(deadlineNanos, decision, tried));
                            }
                        })));
    }

    private void propose(
            GroupCatalogueCommand command,
            long deadlineNanos,
            Reply<GroupCatalogueState> reply,
            Consumer<Reply<GroupCatalogueState>> again) {
        Reply<GroupCatalogueState> inDoubt = ReplyCallbackFactory.of(
                reply::done,
                failure -> reply.failed(ReplyCallbackFactory.failure(
                        Failure.Kind.UNKNOWN, failure.text() + ". An earlier attempt may have succeeded")));
        commands.proposeOwn(
                command,
                ReplyCallbackFactory.of(
                        result -> {
                            if (result.equals(GroupCatalogue.ACCEPTED)) {
                                catchUp(deadlineNanos, inDoubt);
                            } else {
                                worker.schedule(() -> again.accept(reply), timing.tickNanos() / 20);
                            }
                        },
                        failure -> {
                            if (failure.certainty() == Failure.Certainty.UNKNOWN) {
                                worker.schedule(() -> again.accept(inDoubt), timing.tickNanos());
                            } else {
                                reply.failed(failure);
                            }
                        }));
    }
}
