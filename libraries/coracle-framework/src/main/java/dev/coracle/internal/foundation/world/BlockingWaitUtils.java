package dev.coracle.internal.foundation.world;

import dev.coracle.StartException;
import dev.coracle.StopReason;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/**
 * Blocking waits for the thread that starts or closes a member. They use {@code World.Threads}, so that simulated time
 * can advance meanwhile.
 */
public final class BlockingWaitUtils {

    private BlockingWaitUtils() {}

    public static StartException stoppedDuringStart(StopReason reason) {
        return new StartException(
                StartException.Kind.REFUSED, "the member stopped during startup: " + reason.text(), reason.cause());
    }

    /**
     * Waits for a startup step, or for the member to stop. Waiting for both is necessary because a stopping member
     * drops its pending tasks, so the step might never complete.
     */
    public static void duringStart(
            World.Threads threads, CompletableFuture<?> step, CompletableFuture<StopReason> stopped)
            throws StartException {
        duringStart(threads, CompletableFuture.anyOf(step, stopped));
        if (!step.isDone()) {
            throw stoppedDuringStart(stopped.join());
        }
    }

    /**
     * Waits for the join ticket, which is the cluster's response to a join request. If the request fails with a
     * {@link StartException}, rethrows that exception.
     */
    public static <T> T forTicket(
            World.Threads threads, CompletableFuture<T> ticket, CompletableFuture<StopReason> stopped)
            throws StartException {
        duringStart(threads, ticket, stopped);
        try {
            return ticket.join();
        } catch (CompletionException e) {
            if (e.getCause() instanceof StartException refused) {
                throw refused;
            }
            throw new IllegalStateException("no ticket", e.getCause());
        }
    }

    /** Waits for a startup step. An interrupt fails the start. */
    public static void duringStart(World.Threads threads, CompletableFuture<?> future) throws StartException {
        try {
            threads.await(future);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new StartException(StartException.Kind.UNREACHABLE, "the start was interrupted", e);
        }
    }

    /** Waits despite interrupts, and restores the interrupt flag afterwards. */
    public static void uninterruptibly(World.Threads threads, CompletableFuture<?> future) {
        boolean interrupted = false;
        while (!future.isDone()) {
            try {
                threads.await(future);
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
