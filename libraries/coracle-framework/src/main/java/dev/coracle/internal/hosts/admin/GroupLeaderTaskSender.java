package dev.coracle.internal.hosts.admin;

import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.hosts.catalogue.GroupMetadata;
import dev.coracle.internal.hosts.root.GroupCatalogueUpdater;
import dev.coracle.internal.requests.retry.LeaderRequestRouter;
import dev.coracle.internal.requests.retry.LeaderTask;
import dev.coracle.internal.requests.retry.RetryingRequest;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Sends tasks from this host to the leaders of many groups, with limited concurrency. Used only on the root group's
 * worker thread.
 */
record GroupLeaderTaskSender(
        GroupCatalogueUpdater editor, Function<GroupMetadata, @Nullable LeaderRequestRouter> routes) {
    private static final int MAX_OPEN = 64;

    /**
     * The time limit for one task, in election timeouts. Without this limit, a task for a group with no leader could
     * use up the time that is available for the tasks of all groups.
     */
    private static final int MAX_ELECTION_TIMEOUTS = 5;

    /**
     * A task to send to a group's leader, with callbacks for its response and its failure. The callbacks run on the
     * root group's worker thread.
     */
    record Request<T>(GroupMetadata group, LeaderTask<T> task, Consumer<T> onAnswer, Consumer<Failure> onFailure) {}

    /**
     * Sends all requests, and runs {@code next} when they have all completed, which is by the deadline at the latest.
     */
    <T> void sendAll(List<Request<T>> requests, long deadlineNanos, Runnable next) {
        Iterator<Request<T>> waiting = requests.iterator();
        int chains = Math.max(1, Math.min(MAX_OPEN, requests.size()));
        AtomicInteger open = new AtomicInteger(chains);
        for (int i = 0; i < chains; i++) {
            sendNext(waiting, deadlineNanos, () -> {
                if (open.decrementAndGet() == 0) {
                    next.run();
                }
            });
        }
    }

    private <T> void sendNext(Iterator<Request<T>> waiting, long deadlineNanos, Runnable end) {
        if (!waiting.hasNext()) {
            end.run();
            return;
        }
        Request<T> request = waiting.next();
        Consumer<Runnable> onWorker = outcome -> editor.schedule(
                () -> {
                    outcome.run();
                    sendNext(waiting, deadlineNanos, end);
                },
                0);
        Reply<T> reply = ReplyCallbackFactory.of(
                answer -> onWorker.accept(() -> request.onAnswer.accept(answer)),
                failure -> onWorker.accept(() -> request.onFailure.accept(failure)));
        long nowNanos = editor.timing().nanoTime();
        send(
                request,
                nowNanos
                        + Math.min(
                                deadlineNanos - nowNanos,
                                MAX_ELECTION_TIMEOUTS * editor.timing().electionNanos()),
                reply);
    }

    private <T> void send(Request<T> request, long deadlineNanos, Reply<T> reply) {
        LeaderRequestRouter route = routes.apply(request.group);
        if (route != null) {
            new RetryingRequest<>(route, request.task, deadlineNanos, reply).begin();
        } else if (editor.state().group(request.group.name()) != null
                && deadlineNanos - editor.timing().nanoTime() > 0) {
            // The group exists, but this host has not set up a route to it yet. Retry shortly.
            editor.schedule(
                    () -> send(request, deadlineNanos, reply), editor.timing().tickNanos() / 10);
        } else {
            reply.failed(ReplyCallbackFactory.failure(Failure.Kind.NO_LEADER, "the group has been deleted"));
        }
    }

    /** Returns the time at which {@code 1/divisor} of the time remaining until the deadline will have passed. */
    long partOf(long deadlineNanos, int divisor) {
        long nowNanos = editor.timing().nanoTime();
        return nowNanos + (deadlineNanos - nowNanos) / divisor;
    }
}
