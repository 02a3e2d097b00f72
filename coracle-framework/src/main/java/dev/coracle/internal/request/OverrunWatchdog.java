package dev.coracle.internal.request;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Enforces the deadlines of requests whose last step is application code: a query, or decoding a result. By then the
 * node or the transport has replied and no longer tracks the deadline. One periodic check serves all requests.
 */
public final class OverrunWatchdog {
    private static final long CHECK_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** Requests seldom run until their deadlines, so the routes of a busy host are checked only this often. */
    private static final long LONG_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** A request that runs application code. */
    public interface Request {
        long deadlineNanos();

        /** Fails the request because its code did not return before the deadline or the shutdown. */
        void overran();
    }

    private final Route route;

    /** Whoever removes a request must complete it. Guarded by this, like {@link #scheduled}. */
    private final Set<Request> running = new LinkedHashSet<>();

    private boolean scheduled;

    /** When the scheduled check is due. A check for another time has been replaced, and does nothing. */
    private volatile long dueNanos;

    OverrunWatchdog(Route route) {
        this.route = route;
    }

    /** Called before the application's code. */
    public void enter(Request request) {
        synchronized (this) {
            running.add(request);
            if ((scheduled && dueNanos - request.deadlineNanos() <= 0) || route.hasStopped()) {
                return;
            }
        }
        checkWithin(
                request.deadlineNanos() - route.nanoTime() < LONG_INTERVAL_NANOS
                        ? CHECK_INTERVAL_NANOS
                        : LONG_INTERVAL_NANOS);
    }

    private void checkWithin(long delayNanos) {
        long atNanos = route.nanoTime() + delayNanos;
        synchronized (this) {
            if (scheduled && dueNanos - atNanos <= 0) {
                return;
            }
            scheduled = true;
            dueNanos = atNanos;
        }
        try {
            route.schedule(
                    () -> {
                        if (dueNanos == atNanos) {
                            check();
                        }
                    },
                    delayNanos);
        } catch (OutOfMemoryError e) {
            // The request can go on unwatched. The next one schedules the check.
            synchronized (this) {
                scheduled = false;
            }
        }
    }

    /** Called after the application's code; false if the request has failed meanwhile. */
    public synchronized boolean exit(Request request) {
        return running.remove(request);
    }

    /** Fails the requests that are overdue, or all if the route has stopped. */
    public void check() {
        List<Request> overdue;
        boolean reschedule;
        synchronized (this) {
            // Cleared first, in case a step below finds no memory.
            scheduled = false;
            overdue = running.stream()
                    .filter(request -> route.hasStopped() || route.nanoTime() - request.deadlineNanos() >= 0)
                    .toList();
            overdue.forEach(running::remove);
            reschedule = !running.isEmpty();
        }
        if (reschedule) {
            checkWithin(CHECK_INTERVAL_NANOS);
        }
        overdue.forEach(Request::overran);
    }
}
