package dev.coracle.transport.tcp.internal.port;

import dev.coracle.transport.tcp.internal.port.ReplyMemoryLimiter.Pool;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the memory of the responses that are waiting to be written to one connection. If too much is waiting, the
 * response to a read-only query is discarded, and the query is run again later. Thread-safe; no method of a query is
 * called while the lock is held.
 */
public final class PendingReplies {
    /** The size of a connection's unsent responses, in bytes, at which further queries are postponed. */
    private static final int WINDOW_BYTES = 4 << 20;

    /**
     * How long a connection may go without finishing a response while the memory pool for responses is full. After this
     * time the connection is closed, which frees its memory.
     */
    private static final long STALL_SECONDS = 10;

    /** A read-only request, whose reply can be recomputed instead of being kept in memory. */
    public interface Query {
        /** Passes the request to its handler again. */
        void retry();

        void refuse();
    }

    private final ReplyMemoryLimiter budget;
    private final ScheduledExecutorService timer;
    private final Executor handlers;
    private final Runnable disconnect;

    /** The bytes that this connection's unsent responses use in each memory pool. {@link #bytes} is their sum. */
    private final Map<Pool, Long> bytesByPool = new HashMap<>();

    private long bytes;

    /**
     * The postponed queries, each with the size of its discarded response. They are retried one at a time, and only
     * after the connection's queued responses have been written. Retries therefore cannot starve the caller's other
     * requests.
     */
    private final Map<Query, Integer> postponed = new LinkedHashMap<>();

    private final Set<Query> retrying = new HashSet<>();

    /** The deadline timers of the queries that were postponed and are not yet complete. */
    private final Map<Query, Future<?>> deadlines = new HashMap<>();

    /**
     * The full memory pool that caused a command's response to be dropped. Null if no response was dropped, or if the
     * pool has free space again.
     */
    private volatile @Nullable Pool exhausted;

    private long sentReplies;
    private boolean watching;
    private boolean closed;

    PendingReplies(ReplyMemoryLimiter budget, ScheduledExecutorService timer, Executor handlers, Runnable disconnect) {
        this.budget = budget;
        this.timer = timer;
        this.handlers = handlers;
        this.disconnect = disconnect;
    }

    /**
     * Reserves memory for a response. Returns an action that releases the memory, which must be run exactly once.
     * Returns null if there is not enough memory or the connection is closed.
     */
    public synchronized @Nullable Runnable reserve(int sizeBytes, boolean reserved) {
        Pool pool = budget.poolFor(sizeBytes, reserved);
        if (closed || !pool.maybeTake(sizeBytes)) {
            return null;
        }
        bytesByPool.merge(pool, (long) sizeBytes, Long::sum);
        bytes += sizeBytes;
        if (!watching) {
            watch();
        }
        return () -> release(pool, sizeBytes);
    }

    /** Records that the response to a command was dropped because its memory pool was full. */
    public void dropped(int sizeBytes, boolean reserved) {
        exhausted = budget.poolFor(sizeBytes, reserved);
    }

    /**
     * Returns whether a command's response was dropped for lack of memory, and that memory is still exhausted. If so,
     * new commands should be refused, because their responses would probably be dropped too.
     */
    public boolean isDropping() {
        Pool pool = exhausted;
        if (pool != null && !pool.isFull()) {
            exhausted = null;
            return false;
        }
        return pool != null;
    }

    /**
     * Postpones a query if the connection already has too many bytes of unsent responses. Returns true if the query was
     * postponed, in which case the caller must call {@link #ended} when the query completes.
     */
    public synchronized boolean maybePostpone(Query query, int sizeBytes, boolean reserved, Duration timeout) {
        boolean overtakes = !postponed.isEmpty() && !retrying.contains(query);
        // Once the memory pool is half full, postpone the query unless this connection has no responses queued.
        boolean congested =
                bytes >= WINDOW_BYTES || budget.poolFor(sizeBytes, reserved).isHalfFull();
        if (bytes == 0 || !(overtakes || congested)) {
            return false;
        }
        retrying.remove(query);
        postponed.put(query, sizeBytes);
        if (!deadlines.containsKey(query)) {
            deadlines.put(query, timer.schedule(query::refuse, timeout.toNanos(), TimeUnit.NANOSECONDS));
        }
        return true;
    }

    /** Stops tracking a query that has completed. Does nothing if the query was never postponed. */
    public void ended(Query query) {
        synchronized (this) {
            Future<?> deadline = deadlines.remove(query);
            if (deadline == null) {
                return;
            }
            deadline.cancel(false);
            postponed.remove(query);
            retrying.remove(query);
        }
        resume();
    }

    /** Releases all memory and refuses the postponed queries. Called when the connection has closed. */
    void close() {
        List<Query> queries;
        synchronized (this) {
            closed = true;
            bytesByPool.forEach(Pool::release);
            bytesByPool.clear();
            bytes = 0;
            queries = List.copyOf(postponed.keySet());
            postponed.clear();
        }
        queries.forEach(Query::refuse);
    }

    private void release(Pool pool, int sizeBytes) {
        synchronized (this) {
            if (closed) {
                return;
            }
            pool.release(sizeBytes);
            bytesByPool.merge(pool, (long) -sizeBytes, Long::sum);
            bytes -= sizeBytes;
            sentReplies++;
            if (postponed.isEmpty()) {
                return;
            }
        }
        resume();
    }

    private void resume() {
        List<Query> due = new ArrayList<>();
        synchronized (this) {
            long room = bytes == 0 && retrying.isEmpty() ? WINDOW_BYTES : 0;
            for (var entries = postponed.entrySet().iterator(); room > 0 && entries.hasNext(); entries.remove()) {
                var next = entries.next();
                due.add(next.getKey());
                room -= next.getValue();
            }
            retrying.addAll(due);
        }
        due.forEach(query -> handlers.execute(query::retry));
    }

    private void watch() {
        watching = true;
        long sentBefore = sentReplies;
        var unused = timer.schedule(() -> checkProgress(sentBefore), STALL_SECONDS, TimeUnit.SECONDS);
    }

    private synchronized void checkProgress(long sentBefore) {
        watching = false;
        if (sentReplies == sentBefore
                && bytesByPool.entrySet().stream()
                        .anyMatch(part -> part.getValue() > 0 && part.getKey().isFull())) {
            disconnect.run();
        } else if (bytes > 0) {
            watch();
        }
    }
}
