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
 * Combines the flushes of a batch of requests or replies into one. A flush is an expensive action that delivers queued
 * items, such as waking a thread or writing to a socket. While a thread handles a batch inside {@link #run}, its
 * flushes are deferred until the batch ends. Each instance represents one batch.
 *
 * <p>A batch may run application code that is slow or blocks. A timer therefore runs any flush that has been deferred
 * for one to three milliseconds. All nodes in a process share this timer.
 */
public final class FlushBatcher {
    /**
     * An action that delivers queued requests or replies, for example by waking their consumer's thread or writing them
     * to a socket. It must not block. If it is passed to {@link FlushBatcher#defer} several times before it runs, it runs only
     * once.
     */
    public interface Flush {
        /**
         * Sends the queued items, or wakes the thread that consumes them. It may be called on any thread, including one
         * that holds application locks.
         */
        void flush();

        /**
         * Called instead of {@link #flush} at the end of {@link FlushBatcher#run}, on the thread that deferred this flush.
         * That thread has finished its own work, so it may process the queued items itself instead of waking another
         * thread.
         */
        default void flushAtEnd() {
            flush();
        }
    }

    private static final Logger LOG = LoggerFactory.getLogger(FlushBatcher.class);
    private static final long TICK_MILLIS = 1;

    /** The interval while the timer has seen no deferred flush. Most batches end before the timer looks at them. */
    private static final long QUIET_TICK_MILLIS = 2;

    private static final long IDLE_SECONDS = 1;

    private static final ThreadLocal<@Nullable FlushBatcher> CURRENT = new ThreadLocal<>();

    /**
     * The batches, on all threads, whose deferred flushes have not all run yet. The timer looks through this set to run
     * the flushes that have waited too long.
     */
    private static final Set<FlushBatcher> WAITING = ConcurrentHashMap.newKeySet();

    /**
     * A sentinel that is set as the thread's current batch inside {@link #runUnbatched}, so that no flush is deferred.
     */
    private static final FlushBatcher NEVER = new FlushBatcher(false);

    private static final ScheduledThreadPoolExecutor TIMER = newTimer();

    /**
     * Whether the timer that runs overdue flushes is scheduled. A deferring thread adds its batch to {@link #WAITING}
     * before it reads this flag, and the timer clears this flag before it checks that set. This order ensures that no
     * deferred flush is missed.
     */
    private static final AtomicBoolean TICKING = new AtomicBoolean();

    /**
     * Whether any thread has deferred a flush while the next tick was already scheduled. If so, the timer keeps
     * ticking, which is cheaper than restarting it.
     */
    private static volatile boolean busy;

    // The flushes that have been deferred and have not run yet. Guarded by this. If this batch uses the timer for
    // overdue flushes, it is registered in WAITING while this set is non-empty.
    private final Set<Flush> deferred = new LinkedHashSet<>();

    /** How many times the timer for overdue flushes has fired since the oldest flush in {@code deferred} was added. */
    private int ticks;

    /**
     * The most recently deferred flush, or null once that flush has started to run. A caller that defers the same flush
     * again sees it here, and can return without locking. This is safe because the caller queues its request or reply
     * before it reads this field, so the pending flush will deliver that too.
     */
    private volatile @Nullable Flush latest;

    /**
     * Whether the work passed to {@link #run} has finished, so that only the deferred flushes remain to be run.
     * Accessed only by the thread that called {@code run}.
     */
    private boolean ending;

    /** Whether the shared timer runs this batch's deferred flushes if they wait too long. */
    private final boolean watched;

    private final int hash = Thread.currentThread().hashCode();

    private FlushBatcher(boolean watched) {
        this.watched = watched;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return this == other;
    }

    /**
     * Returns a precomputed hash code. The default {@code Object.hashCode} would be slow here, because calling it on a
     * locked object forces the JVM to inflate the object's monitor.
     */
    @Override
    public int hashCode() {
        return hash;
    }

    private static ScheduledThreadPoolExecutor newTimer() {
        var timer = new ScheduledThreadPoolExecutor(1, DaemonThreadFactory.shared("coracle-burst-timer"));
        timer.setKeepAliveTime(IDLE_SECONDS, TimeUnit.SECONDS);
        timer.allowCoreThreadTimeOut(true);
        return timer;
    }

    /**
     * Runs {@code work}, which handles {@code items} requests or replies. Flushes passed to {@link #defer} meanwhile
     * are run once at the end. Nothing is deferred if there is only one item.
     */
    public static void run(int items, Runnable work) {
        run(items, work, true);
    }

    /**
     * Runs {@code work} like {@link #run}, but no timer runs the deferred flushes if the work takes long. This saves
     * waking the timer thread. Use this method only for short work that calls no application code.
     */
    public static void runUnwatched(int items, Runnable work) {
        run(items, work, false);
    }

    private static void run(int items, Runnable work, boolean watched) {
        FlushBatcher outer = items <= 1 ? null : CURRENT.get();
        if (items <= 1 || (outer != null && !outer.ending)) {
            work.run();
            return;
        }
        FlushBatcher burst = new FlushBatcher(watched);
        CURRENT.set(burst);
        try {
            work.run();
        } finally {
            burst.ending = true;
            try {
                burst.drain(Flush::flushAtEnd);
            } finally {
                CURRENT.set(outer);
            }
        }
    }

    /**
     * Runs {@code work} without deferring any flushes. Simulations use this method, because deferred flushes may be run
     * by a real timer thread, which would interfere with the simulation.
     */
    public static void runUnbatched(Runnable work) {
        FlushBatcher outer = CURRENT.get();
        CURRENT.set(NEVER);
        try {
            work.run();
        } finally {
            CURRENT.set(outer);
        }
    }

    /**
     * Defers a flush, such as a socket write, until this thread's current call of {@link #run} ends. Returns false if
     * that is not possible, for example outside {@code run}; the caller must then flush by itself.
     */
    public static boolean defer(Flush flush) {
        FlushBatcher burst = CURRENT.get();
        return burst != null && !burst.ending && burst.hold(flush);
    }

    /**
     * Defers a flush like {@link #defer}, but also works while {@link #run} is already running the deferred flushes.
     * The given flush is then queued behind the remaining ones. It runs only once, even if several of them defer it.
     */
    public static boolean deferBehindOthers(Flush flush) {
        FlushBatcher burst = CURRENT.get();
        return burst != null && (!burst.ending || burst.hasDeferred()) && burst.hold(flush);
    }

    private boolean hold(Flush flush) {
        return !equals(NEVER) && (flush.equals(latest) || !add(flush) || startTimer());
    }

    private synchronized boolean hasDeferred() {
        return !deferred.isEmpty();
    }

    /**
     * Runs the flushes, such as socket writes, that this thread has deferred. Call this before waiting for a reply,
     * because the request may not be sent until its flush has run.
     */
    public static void flushNow() {
        FlushBatcher burst = CURRENT.get();
        if (burst != null) {
            burst.drain(Flush::flush);
        }
    }

    /**
     * Adds a flush to the deferred set. Returns true if the caller must start the timer that runs overdue flushes. That
     * is the case if this batch uses the timer and had no deferred flush before.
     */
    private synchronized boolean add(Flush flush) {
        boolean first = watched && deferred.isEmpty();
        deferred.add(flush);
        latest = flush;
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
        latest = null;
        oldest.remove();
        if (watched && deferred.isEmpty()) {
            WAITING.remove(this);
        }
        return next;
    }

    /** Runs and removes all deferred flushes, even if one of them throws an exception. */
    private void drain(Consumer<Flush> how) {
        for (Flush next = take(); next != null; next = take()) {
            try {
                how.accept(next);
            } catch (RuntimeException | Error e) {
                drain(how);
                throw e;
            }
        }
    }

    private synchronized int countTick() {
        return ++ticks;
    }

    /** Ensures that a timer tick is scheduled. Returns false if the timer's thread cannot be started. */
    private static boolean startTimer() {
        busy = TICKING.get();
        return scheduleTick(QUIET_TICK_MILLIS);
    }

    private static boolean scheduleTick(long delayMillis) {
        if (!TICKING.get() && TICKING.compareAndSet(false, true)) {
            try {
                var unused = TIMER.schedule(FlushBatcher::tick, delayMillis, TimeUnit.MILLISECONDS);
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
            for (FlushBatcher burst : WAITING) {
                if (burst.countTick() > 1) {
                    burst.drain(Flush::flush);
                }
            }
        } catch (RuntimeException | OutOfMemoryError e) {
            LOG.error("a deferred flush failed", e);
        } finally {
            TICKING.set(false);
            if (!WAITING.isEmpty()) {
                scheduleTick(TICK_MILLIS);
            } else if (wasBusy) {
                scheduleTick(QUIET_TICK_MILLIS);
            }
        }
    }
}
