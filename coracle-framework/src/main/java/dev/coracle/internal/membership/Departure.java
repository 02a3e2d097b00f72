package dev.coracle.internal.membership;

import dev.coracle.StopReason;
import dev.coracle.World;
import dev.coracle.internal.base.Done;
import dev.coracle.internal.base.Ids;
import dev.coracle.internal.directory.ClusterFile;
import dev.coracle.internal.directory.DataDirectory;
import dev.coracle.internal.local.Lifecycle;
import dev.coracle.internal.request.Attempt;
import dev.coracle.internal.request.RequestTimer;
import dev.coracle.internal.request.Route;
import dev.coracle.internal.settings.Timing;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import dev.coracle.node.StorageException;
import dev.coracle.raft.RawNode;
import java.util.concurrent.CompletableFuture;

/** Stops a member that leaves its cluster, or learns that it was removed. */
public final class Departure {

    private final long id;
    private final DataDirectory directory;
    private final Lifecycle lifecycle;
    private final Route route;
    private final World.Worker worker;
    private final RequestTimer timer;
    private final Timing timing;

    /** Whether the application has asked this member to leave. */
    private volatile boolean leaving;

    public Departure(
            long id,
            DataDirectory directory,
            Lifecycle lifecycle,
            Route route,
            World.Worker worker,
            RequestTimer timer,
            Timing timing) {
        this.id = id;
        this.directory = directory;
        this.lifecycle = lifecycle;
        this.route = route;
        this.worker = worker;
        this.timer = timer;
        this.timing = timing;
    }

    /** Removes this node from the cluster, and ends it. */
    public void leave(long deadlineNanos, Reply<Done> reply) {
        leaving = true;
        new Attempt<>(route, new RemoveTask(id), deadlineNanos, new Reply<Done>() {
                    @Override
                    public void done(Done done) {
                        worker.execute(() -> removed("its removal was acknowledged"));
                        answerWhenDown(deadlineNanos, reply);
                    }

                    @Override
                    public void failed(Failure failure) {
                        StopReason why = lifecycle.stopReason();
                        if (why != null && why.kind() == StopReason.Kind.LEFT) {
                            // Its own log was faster than the answer.
                            answerWhenDown(deadlineNanos, reply);
                        } else {
                            leaving = false;
                            reply.failed(failure);
                        }
                    }
                })
                .begin();
    }

    /** Answers when this member, which is removed, is down; at the deadline if its disk or its state machine delays that. */
    private void answerWhenDown(long deadlineNanos, Reply<Done> reply) {
        CompletableFuture<Boolean> down = lifecycle.stopped().thenApply(why -> true);
        timer.schedule(
                () -> {
                    // The timer is closed, which runs this early, only a moment before the member is down.
                    if (!timer.isClosed()) {
                        down.complete(false);
                    }
                },
                Math.max(0, deadlineNanos - timing.nanoTime()));
        var unused = down.thenAccept(inTime -> {
            if (inTime) {
                reply.done(Done.DONE);
            } else {
                reply.failed(new Failure(
                        Failure.Kind.TIMED_OUT, RawNode.NONE, Ids.nameOf(id) + " is removed, but is not down yet"));
            }
        });
    }

    /** Marks the directory and stops, now that this node is no member any more. The worker's. */
    public void removed(String text) {
        if (lifecycle.hasStopped()) {
            return;
        }
        try {
            directory.change(file -> file.withState(ClusterFile.State.LEFT));
        } catch (StorageException e) {
            lifecycle.fail(e);
            return;
        }
        // What was asked for is the reason, whoever is the first to say that it is done.
        StopReason.Kind kind = leaving ? StopReason.Kind.LEFT : StopReason.Kind.REMOVED;
        String why = leaving ? "it left the cluster" : text;
        lifecycle.stop(new StopReason(kind, Ids.nameOf(id) + " is no member any more: " + why, null));
    }

    /**
     * Stops, since the others know this node no more. NB: the directory stays what it is, as its own log does not say so:
     * if the others are wrong, it goes on with the next start.
     */
    public void forgotten(String text) {
        StopReason.Kind kind = leaving ? StopReason.Kind.LEFT : StopReason.Kind.REMOVED;
        lifecycle.stop(new StopReason(kind, Ids.nameOf(id) + " is no member any more: " + text, null));
    }
}
