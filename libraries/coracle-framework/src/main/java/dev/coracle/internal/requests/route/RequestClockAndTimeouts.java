package dev.coracle.internal.requests.route;

import dev.coracle.internal.foundation.settings.MemberTiming;
import dev.coracle.internal.requests.local.DeferredRaftNodeReference;
import dev.coracle.internal.requests.retry.RetryAndDeadlineScheduler;
import dev.coracle.node.Clock;
import dev.coracle.node.Failure;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * The clock, timer and settings that a client, host or member uses for sending requests.
 *
 * @param timer runs delayed tasks one at a time, like {@code LeaderRequestRouter.schedule}
 * @param repeatsLostQueries whether a query is retried on the next leader if a leader fails without responding to it
 * @param codecs the executor that decodes early responses, which arrive while the application's thread is still sending
 *     the request
 */
public record RequestClockAndTimeouts(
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

    /**
     * Creates the context for requests that a member or host sends. Its {@code hasStopped} returns true once the Raft
     * node has stopped.
     */
    public static RequestClockAndTimeouts of(
            DeferredRaftNodeReference node,
            RetryAndDeadlineScheduler timer,
            MemberTiming timing,
            boolean repeatsLostQueries,
            Executor codecs) {
        return new RequestClockAndTimeouts(
                timing.clock(),
                2 * timing.electionNanos(),
                timer::schedule,
                node::hasStopped,
                node::notRunning,
                repeatsLostQueries,
                codecs);
    }
}
