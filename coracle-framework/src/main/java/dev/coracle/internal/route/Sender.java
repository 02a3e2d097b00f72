package dev.coracle.internal.route;

import dev.coracle.internal.local.NodeSlot;
import dev.coracle.internal.request.RequestTimer;
import dev.coracle.internal.settings.Timing;
import dev.coracle.node.Clock;
import dev.coracle.node.Failure;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * The client, host or member that sends tries.
 *
 * @param timer runs tasks one at a time, as {@link Route#schedule} does
 * @param repeatsLostQueries whether a query that one leader has left without a reply is sent to the next
 * @param codecs takes a reply that arrives while the application's thread is still sending
 */
public record Sender(
        Clock clock,
        long firstTryNanos,
        Timer timer,
        BooleanSupplier hasStopped,
        Supplier<Failure> notRunning,
        boolean repeatsLostQueries,
        Executor codecs) {
    /** Runs a task that does not block after a delay. */
    public interface Timer {
        void schedule(Runnable task, long delayNanos);
    }

    /** A member or a host, which stops with its node. */
    public static Sender of(
            NodeSlot node, RequestTimer timer, Timing timing, boolean repeatsLostQueries, Executor codecs) {
        return new Sender(
                timing.clock(),
                2 * timing.electionNanos(),
                timer::schedule,
                node::hasStopped,
                node::notRunning,
                repeatsLostQueries,
                codecs);
    }
}
