package dev.coracle.internal.route;

import dev.coracle.internal.local.RaftNodeHolder;
import dev.coracle.internal.request.RequestTimer;
import dev.coracle.internal.settings.MemberTiming;
import dev.coracle.node.Clock;
import dev.coracle.node.Failure;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * The clock, timer and settings of the client, host or member that sends requests.
 *
 * @param timer runs tasks one at a time, as {@link Route#schedule} does
 * @param repeatsLostQueries whether a query is retried on the next leader if a leader fails without responding to it
 * @param codecs decodes a response that arrives while the application's thread is still sending the request
 */
public record RequestSenderContext(
        Clock clock,
        long firstTryNanos,
        Timer timer,
        BooleanSupplier hasStopped,
        Supplier<Failure> notRunning,
        boolean repeatsLostQueries,
        Executor codecs) {
    /** Schedules non-blocking tasks to run after a delay. */
    public interface Timer {
        void schedule(Runnable task, long delayNanos);
    }

    /** Creates the sender for a member or host. The sender counts as stopped once the Raft node has stopped. */
    public static RequestSenderContext of(
            RaftNodeHolder node, RequestTimer timer, MemberTiming timing, boolean repeatsLostQueries, Executor codecs) {
        return new RequestSenderContext(
                timing.clock(),
                2 * timing.electionNanos(),
                timer::schedule,
                node::hasStopped,
                node::notRunning,
                repeatsLostQueries,
                codecs);
    }
}
