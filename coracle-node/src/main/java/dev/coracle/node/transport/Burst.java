package dev.coracle.node.transport;

import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets a batch of requests or replies share one flush. Normally each item is queued for the next stage and then
 * flushed, by waking a thread or writing to a socket. While a thread runs a burst, its flushes are deferred until the
 * burst ends.
 *
 * <p>Application code runs between the items, and may be slow or block. A timer therefore runs any flush that has
 * waited for one to two milliseconds. All nodes in a process share the timer, whose thread ends when it is idle.
 */
public final class Burst {
    /**
     * An action that passes queued items to the next stage. It runs once even if it was deferred many times, and must
     * not block.
     */
    public interface Flush {
        /** Passes the queued items on. It may be called on any thread, including one that holds application locks. */
        void flush();

        /**
         * Called instead of {@link #flush} at the end of a burst, when the thread is free to do more of the work
         * itself.
         */
        default void flushAtEnd() {
            flush();
        }
    }

    private static final Logger LOG = LoggerFactory.getLogger(Burst.class);
    private static final long TICK_MILLIS = 1;
    private static final long IDLE_SECONDS = 1;

    private static final ThreadLocal<@Nullable Burst> CURRENT = new ThreadLocal<>();

    /** The bursts that have deferred flushes. */
    private static final Set<Burst> WAITING = ConcurrentHashMap.newKeySet();

    private static final ScheduledThreadPoolExecutor TIMER = newTimer();

    /**
     * Whether a timer tick is scheduled. To avoid a missed tick, a burst reads this flag after it joins
     * {@link #WAITING}, and the timer clears the flag before it checks whether that set is empty.
     */
    private static final AtomicBoolean TICKING = new AtomicBoolean();

    /**
     * Whether any burst has deferred a flush since the last timer tick. If so, the timer keeps ticking, which is
     * cheaper than restarting it.
     */
    private static volatile boolean busy;

    // Guarded by this. The burst is in WAITING exactly while it has deferred flushes.
    private final Set<Flush> deferred = new LinkedHashSet<>();

    /** The number of timer ticks since the oldest waiting flush was deferred. */
    private int ticks;

    private Burst() {}

    private static ScheduledThreadPoolExecutor newTimer() {
        var timer = new ScheduledThreadPoolExecutor(1, DaemonThreads.shared("coracle-burst-timer"));
        timer.setKeepAliveTime(IDLE_SECONDS, TimeUnit.SECONDS);
        timer.allowCoreThreadTimeOut(true);
        return timer;
    }

    /**
     * Runs {@code work}, which handles a batch of {@code items} items, and then runs the flushes that it deferred.
     * Nothing is deferred for a single item.
     */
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
            burst.drain(Flush::flushAtEnd);
        }
    }

    /**
     * Defers a flush until this thread's burst ends. Returns false if the flush cannot be deferred, for example outside
     * a burst; the caller must then flush by itself.
     */
    public static boolean defer(Flush flush) {
        Burst burst = CURRENT.get();
        return burst != null && (!burst.add(flush) || startTimer());
    }

    /**
     * Runs the flushes that this thread has deferred. Call this before waiting for a request, which might otherwise not
     * have been sent yet.
     */
    public static void flushNow() {
        Burst burst = CURRENT.get();
        if (burst != null) {
            burst.drain(Flush::flush);
        }
    }

    /** Adds a deferred flush, and returns whether the burst had none before. */
    private synchronized boolean add(Flush flush) {
        boolean first = deferred.isEmpty();
        deferred.add(flush);
        if (first) {
            ticks = 0;
            WAITING.add(this);
        }
        return first;
    }

    private synchronized @Nullable Flush take() {
        Iterator<Flush> oldest = deferred.iterator();
        if (!oldest.hasNext()) {
            return null;
        }
        Flush next = oldest.next();
        oldest.remove();
        if (deferred.isEmpty()) {
            WAITING.remove(this);
        }
        return next;
    }

    /** Runs and removes all deferred flushes. If one throws, the rest stay queued for the timer. */
    private void drain(Consumer<Flush> how) {
        for (Flush next = take(); next != null; next = take()) {
            how.accept(next);
        }
    }

    private synchronized int countTick() {
        return ++ticks;
    }

    /** Ensures that a timer tick is scheduled. Returns false if the timer's thread cannot be started. */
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
                if (burst.countTick() > 1) {
                    burst.drain(Flush::flush);
                }
            }
        } catch (RuntimeException | OutOfMemoryError e) {
            LOG.error("a deferred flush failed", e);
        } finally {
            TICKING.set(false);
            if (wasBusy || !WAITING.isEmpty()) {
                scheduleTick();
            }
        }
    }
}
