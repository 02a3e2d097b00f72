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
 * A thread's work on a batch of requests or replies. Each item is queued for the next stage and then flushed: a thread is
 * woken, or a socket is written to. Within a burst the flushes wait for its end, so that the whole batch shares one.
 *
 * <p>Application code runs between the items, and may be slow or block. A timer therefore runs the flushes that have
 * waited for one to two milliseconds. All members of a process share it, and its thread ends when it is idle.
 */
public final class Burst {
    /** Passes queued items on. It runs once however often it is deferred, and must not block. */
    public interface Flush {
        /** Called on any thread, which may hold locks of the application. */
        void flush();

        /** Called instead at the end of a burst, when its thread has nothing else to do. */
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

    /** Whether a tick is scheduled. Read after a burst is added to {@link #WAITING}, and cleared before that is read. */
    private static final AtomicBoolean TICKING = new AtomicBoolean();

    /** Whether a burst has waited since the last tick. The timer then keeps ticking, which is cheaper than waking it. */
    private static volatile boolean busy;

    // Guarded by this. The burst is in WAITING exactly while it has deferred flushes.
    private final Set<Flush> deferred = new LinkedHashSet<>();

    /** How many ticks the oldest deferred flush has seen. */
    private int ticks;

    private Burst() {}

    private static ScheduledThreadPoolExecutor newTimer() {
        var timer = new ScheduledThreadPoolExecutor(1, DaemonThreads.shared("coracle-burst-timer"));
        timer.setKeepAliveTime(IDLE_SECONDS, TimeUnit.SECONDS);
        timer.allowCoreThreadTimeOut(true);
        return timer;
    }

    /** Runs the work on a batch of {@code items}, and then the flushes that it deferred. A single item defers nothing. */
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

    /** Defers a flush to the end of this thread's burst. Returns false if there is none; the caller then flushes itself. */
    public static boolean defer(Flush flush) {
        Burst burst = CURRENT.get();
        return burst != null && (!burst.add(flush) || startTimer());
    }

    /** Runs what this thread has deferred. Called before it waits for a request, which may be among that. */
    public static void flushNow() {
        Burst burst = CURRENT.get();
        if (burst != null) {
            burst.drain(Flush::flush);
        }
    }

    /** Returns whether the burst begins to wait. */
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

    /** If one flush throws, the timer runs the others. */
    private void drain(Consumer<Flush> how) {
        for (Flush next = take(); next != null; next = take()) {
            how.accept(next);
        }
    }

    private synchronized int countTick() {
        return ++ticks;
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
