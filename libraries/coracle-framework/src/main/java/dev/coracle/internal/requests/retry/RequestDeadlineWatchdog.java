package dev.coracle.internal.requests.retry;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Fails requests that miss their deadline while application code, such as a query or a result codec, is running for
 * them. A separate watchdog is needed because the Raft node and the transport stop tracking a request's deadline once
 * they have delivered their result. One periodic check covers all requests.
 */
public final class RequestDeadlineWatchdog {
    private static final long CHECK_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /**
     * The interval between checks while the watched requests are far from their deadlines. The interval is long to keep
     * the checks cheap: few requests ever reach their deadline, and a busy host runs many watchdogs.
     */
    private static final long LONG_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** A request whose deadline is watched while it runs application code. */
    public interface Request {
        long deadlineNanos();

        /** Fails the request because its application code did not return before the deadline or before shutdown. */
        void overran();
    }

    private final LeaderRequestRouter route;

    /**
     * The requests that are running application code. The thread that removes a request must complete it. Guarded by
     * {@code this}, as is {@link #scheduled}.
     *
     * <p>Each request occupies a thread, so the list is short. Searching it is cheaper than computing a new object's
     * identity hash code for a set.
     */
    private final List<Request> running = new ArrayList<>();

    private boolean scheduled;

    /**
     * The time at which the next check is due. A check that was scheduled for any other time is obsolete and does
     * nothing.
     */
    private volatile long dueNanos;

    /** Whether the last check failed no request because it was late itself. Guarded by {@code this}. */
    private boolean wasLate;

    RequestDeadlineWatchdog(LeaderRequestRouter route) {
        this.route = route;
    }

    /** Starts watching a request's deadline. Call this method before running the application's code. */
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
            // The deadline check could not be scheduled. Let the current request run anyway, and clear the flag so that
            // the next request tries to schedule the check again.
            synchronized (this) {
                scheduled = false;
            }
        }
    }

    /**
     * Stops watching a request after the application's code has returned. Returns false if the watchdog has already
     * failed the request.
     */
    public synchronized boolean exit(Request request) {
        return running.remove(request);
    }

    /**
     * Fails the watched requests whose deadline has passed. If the request router has stopped, fails all watched
     * requests.
     */
    public void check() {
        List<Request> overdue;
        boolean reschedule;
        synchronized (this) {
            // Clear this flag first, so that a new check can still be scheduled if the code below throws an
            // OutOfMemoryError.
            scheduled = false;
            // A late check indicates a pause of the whole process, so the application's code gets one more interval.
            long nowNanos = route.nanoTime();
            boolean isLate = !wasLate && nowNanos - dueNanos > CHECK_INTERVAL_NANOS;
            overdue = running.stream()
                    .filter(request -> route.hasStopped() || (!isLate && nowNanos - request.deadlineNanos() >= 0))
                    .toList();
            overdue.forEach(running::remove);
            reschedule = !running.isEmpty();
            wasLate = isLate && reschedule;
        }
        if (reschedule) {
            checkWithin(CHECK_INTERVAL_NANOS);
        }
        overdue.forEach(Request::overran);
    }
}
