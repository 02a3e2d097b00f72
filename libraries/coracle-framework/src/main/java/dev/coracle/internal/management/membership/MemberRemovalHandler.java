package dev.coracle.internal.management.membership;

import dev.coracle.StopReason;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.foundation.settings.MemberTiming;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.requests.local.GroupStorage;
import dev.coracle.internal.requests.local.MemberLifecycle;
import dev.coracle.internal.requests.retry.LeaderRequestRouter;
import dev.coracle.internal.requests.retry.RetryAndDeadlineScheduler;
import dev.coracle.internal.requests.retry.RetryingRequest;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import dev.coracle.node.StorageException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** Stops a member that leaves its cluster, or learns that it was removed. */
public final class MemberRemovalHandler {
    private final long id;
    private final GroupStorage storage;
    private final MemberLifecycle lifecycle;
    private final LeaderRequestRouter route;
    private final World.Worker worker;
    private final RetryAndDeadlineScheduler timer;
    private final MemberTiming timing;

    /** Whether the application has asked this member to leave. */
    private volatile boolean leaving;

    private volatile @Nullable IsolationTracker isolation;

    public MemberRemovalHandler(
            long id,
            GroupStorage storage,
            MemberLifecycle lifecycle,
            LeaderRequestRouter route,
            World.Worker worker,
            RetryAndDeadlineScheduler timer,
            MemberTiming timing) {
        this.id = id;
        this.storage = storage;
        this.lifecycle = lifecycle;
        this.route = route;
        this.worker = worker;
        this.timer = timer;
        this.timing = timing;
    }

    /** Makes a removal that follows a long isolation ask for a restart. */
    public void setIsolationTracker(IsolationTracker tracker) {
        isolation = tracker;
    }

    /** Removes this member from the cluster and stops it. */
    public void leave(long deadlineNanos, Reply<VoidResult> reply) {
        leaving = true;
        long timeoutNanos = deadlineNanos - timing.nanoTime();
        AtomicLong stopDeadlineNanos = new AtomicLong(deadlineNanos);
        new RetryingRequest<>(route, new RemoveMemberTask(id), deadlineNanos, new Reply<VoidResult>() {
                    @Override
                    public void done(VoidResult done) {
                        worker.execute(() -> stopAsRemoved("its removal was acknowledged"));
                        replyWhenStopped(stopDeadlineNanos.get(), reply);
                    }

                    @Override
                    public void failed(Failure failure) {
                        StopReason reason = lifecycle.stopReason();
                        if (reason != null && reason.kind() == StopReason.Kind.LEFT) {
                            // The request failed, but this member has already applied its own removal from the log, so
                            // it has left anyway.
                            replyWhenStopped(stopDeadlineNanos.get(), reply);
                        } else {
                            leaving = false;
                            reply.failed(failure);
                        }
                    }
                })
                .onAwaitingTasks(() -> stopDeadlineNanos.set(timing.nanoTime() + timeoutNanos))
                .begin();
    }

    /**
     * Completes {@code reply} once this member has stopped. Times out if the disk or the state machine delays the
     * shutdown.
     */
    private void replyWhenStopped(long deadlineNanos, Reply<VoidResult> reply) {
        CompletableFuture<Boolean> stopped = lifecycle.stopped().thenApply(reason -> true);
        timer.schedule(
                () -> {
                    // Closing the timer, which happens just before the member stops, runs this task early. Do not
                    // report that as a timeout.
                    if (!timer.isClosed()) {
                        stopped.complete(false);
                    }
                },
                Math.max(0, deadlineNanos - timing.nanoTime()));
        var unused = stopped.thenAccept(inTime -> {
            if (inTime) {
                reply.done(VoidResult.DONE);
            } else {
                reply.failed(ReplyCallbackFactory.failure(
                        Failure.Kind.TIMED_OUT, MemberIds.nameOf(id) + " was removed, but has not stopped yet"));
            }
        });
    }

    /** Records the removal on disk and stops the member. Called on the worker thread. */
    public void stopAsRemoved(String text) {
        if (lifecycle.hasStopped()) {
            return;
        }
        try {
            storage.markLeft();
        } catch (StorageException e) {
            lifecycle.fail(new StorageException(
                    MemberIds.nameOf(id) + " was removed from the cluster, but " + e.getMessage(), e));
            return;
        }
        stop(leaving ? "it left the cluster" : text);
    }

    /**
     * Stops this member because the other members say that it is not a member. Nothing is recorded on disk, because the
     * local log does not confirm a removal. The member can therefore be restarted if the others were wrong.
     */
    public void stopAsUnknown(String text) {
        stop(text);
    }

    private void stop(String text) {
        // If this member asked to leave, report LEFT, regardless of whether it learned of its removal from its own log
        // or from the leader.
        StopReason.Kind kind = leaving ? StopReason.Kind.LEFT : StopReason.Kind.REMOVED;
        IsolationTracker tracker = isolation;
        boolean restart = kind == StopReason.Kind.REMOVED && tracker != null && tracker.wasIsolated();
        String advice = restart ? ". It was cut off from the cluster, and rejoins when it is restarted" : "";
        lifecycle.stop(new StopReason(
                kind, MemberIds.nameOf(id) + " is no longer in the cluster: " + text + advice, null, restart));
    }
}
