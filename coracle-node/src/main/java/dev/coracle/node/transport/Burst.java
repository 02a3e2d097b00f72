package dev.coracle.node.transport;

import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A thread's work on a batch of requests or replies. Each item hands something over: it wakes a thread, or writes to a
 * socket. Within a burst these hand-overs wait for its end, so that the whole batch shares one.
 *
 * <p>Application code runs between the items, and may be slow or block. A timer therefore runs the hand-overs that have
 * waited for one to two milliseconds. All members of a process share it, and its thread ends when it is idle.
 */
public final class Burst {
    private static final Logger LOG = LoggerFactory.getLogger(Burst.class);
    private static final long TICK_MILLIS = 1;
    private static final long IDLE_SECONDS = 1;

    private static final ThreadLocal<@Nullable Burst> CURRENT = new ThreadLocal<>();

    /** The bursts that have deferred hand-overs. */
    private static final Set<Burst> WAITING = ConcurrentHashMap.newKeySet();

    private static final ScheduledThreadPoolExecutor TIMER = newTimer();

    /** Whether a tick is scheduled. Read after a burst is added to {@link #WAITING}, and cleared before that is read. */
    private static final AtomicBoolean TICKING = new AtomicBoolean();

    /** Whether a burst has waited since the last tick. The timer then keeps ticking, which is cheaper than waking it. */
    private static volatile boolean busy;

    // Guarded by this. The burst is in WAITING exactly while it has deferred hand-overs.
    private final Set<Runnable> deferred = new LinkedHashSet<>();
    private boolean ticked;

    private Burst() {}

    private static ScheduledThreadPoolExecutor newTimer() {
        var timer = new ScheduledThreadPoolExecutor(1, DaemonThreads.named("coracle-burst-timer"));
        timer.setKeepAliveTime(IDLE_SECONDS, TimeUnit.SECONDS);
        timer.allowCoreThreadTimeOut(true);
        return timer;
    }

    /** Runs the work on a batch of {@code items}, and then the hand-overs that it deferred. A single item defers nothing. */
    public static void run(int items, Runnable work) {
        if (items <= 1 || CURRENT.get() != null) {
            work.run();
            return;
        }
        Burst burst = new Burst();
        CURRENT.set(burst);
        try {
            work.run();
        } finally {
            CURRENT.set(null);
            burst.handOver();
        }
    }

    /**
     * Defers a hand-over to the end of this thread's burst. Returns false if there is none; the caller then hands over itself.
     *
     * @param handOver runs once however often it is deferred, on any thread; must not block
     */
    public static boolean defer(Runnable handOver) {
        Burst burst = CURRENT.get();
        return burst != null && (!burst.add(handOver) || startTimer());
    }

    /** Returns whether the burst begins to wait. */
    private synchronized boolean add(Runnable handOver) {
        boolean first = deferred.isEmpty();
        deferred.add(handOver);
        if (first) {
            ticked = false;
            WAITING.add(this);
        }
        return first;
    }

    private synchronized @Nullable Runnable take() {
        Iterator<Runnable> oldest = deferred.iterator();
        if (!oldest.hasNext()) {
            return null;
        }
        Runnable next = oldest.next();
        oldest.remove();
        if (deferred.isEmpty()) {
            WAITING.remove(this);
        }
        return next;
    }

    /** If one throws, the timer runs the others. */
    private void handOver() {
        for (Runnable next = take(); next != null; next = take()) {
            next.run();
        }
    }

    private synchronized boolean isOverdue() {
        boolean overdue = ticked;
        ticked = true;
        return overdue;
    }

    /** Returns false if no thread can be started for the timer. */
    private static boolean startTimer() {
        busy = true;
        return scheduleTick();
    }

    private static boolean scheduleTick() {
        if (!TICKING.get() && TICKING.compareAndSet(false, true)) {
            try {
                var unused = TIMER.schedule(Burst::tick, TICK_MILLIS, TimeUnit.MILLISECONDS);
            } catch (OutOfMemoryError noThread) {
                TICKING.set(false);
                return false;
            }
        }
        return true;
    }

    private static void tick() {
        boolean wasBusy = busy;
        busy = false;
        try {
            for (Burst burst : WAITING) {
                if (burst.isOverdue()) {
                    burst.handOver();
                }
            }
        } catch (RuntimeException | OutOfMemoryError e) {
            LOG.error("a deferred hand-over failed", e);
        } finally {
            TICKING.set(false);
            if (wasBusy || !WAITING.isEmpty()) {
                scheduleTick();
            }
        }
    }
}
