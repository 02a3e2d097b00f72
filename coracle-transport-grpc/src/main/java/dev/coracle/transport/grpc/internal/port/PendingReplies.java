package dev.coracle.transport.grpc.internal.port;

import dev.coracle.transport.grpc.internal.port.ReplyBudget.Pool;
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
 * Accounts for the answers that wait for one connection, and holds back the queries whose answers would pile up behind
 * them. Thread-safe; requests are never called under its lock.
 */
public final class PendingReplies {
    /** Queries are postponed while this much waits for their connection. */
    private static final int WINDOW_BYTES = 4 << 20;

    /** How long a connection may hold a part of a full pool without finishing an answer. */
    private static final long STALL_SECONDS = 10;

    /** A request that changes nothing, so that its answer can be computed again instead of being kept. */
    public interface Query {
        /** Hands it to its handler again. */
        void repeat();

        /** Refuses it. */
        void giveUp();
    }

    private final ReplyBudget budget;
    private final ScheduledExecutorService timer;
    private final Executor handlers;
    private final Runnable disconnect;

    /** What this connection has taken from each pool; {@link #bytes} is the sum. */
    private final Map<Pool, Long> taken = new HashMap<>();

    private long bytes;

    /**
     * With the sizes of their discarded answers. Not empty only while bytes wait or a query is being repeated, and the
     * end of either resumes them. Letting the connection drain first gives the caller's other requests their turn.
     */
    private final Map<Query, Integer> postponed = new LinkedHashMap<>();

    private final Set<Query> repeating = new HashSet<>();

    /** Of the queries that were postponed and have not ended. */
    private final Map<Query, Future<?>> deadlines = new HashMap<>();

    /** The pool that had no room for the result of a command, until it has room again. */
    private volatile @Nullable Pool exhausted;

    private long sentAnswers;
    private boolean watching;
    private boolean closed;

    PendingReplies(ReplyBudget budget, ScheduledExecutorService timer, Executor handlers, Runnable disconnect) {
        this.budget = budget;
        this.timer = timer;
        this.handlers = handlers;
        this.disconnect = disconnect;
    }

    /** Takes memory for an answer. Returns what releases it, to be run once, or null if there is no room. */
    public synchronized @Nullable Runnable reserve(int sizeBytes, boolean reserved) {
        Pool pool = budget.poolFor(sizeBytes, reserved);
        if (closed || !pool.maybeTake(sizeBytes)) {
            return null;
        }
        taken.merge(pool, (long) sizeBytes, Long::sum);
        bytes += sizeBytes;
        if (!watching) {
            watch();
        }
        return () -> release(pool, sizeBytes);
    }

    /** Notes that the result of a command was dropped. */
    public void dropped(int sizeBytes, boolean reserved) {
        exhausted = budget.poolFor(sizeBytes, reserved);
    }

    /** Tells whether the next result would probably be dropped too, so that refusing the request is better. */
    public boolean isDropping() {
        Pool pool = exhausted;
        if (pool != null && !pool.isFull()) {
            exhausted = null;
            return false;
        }
        return pool != null;
    }

    /** Postpones a query if its answer would wait behind too much. If so, {@link #ended} must follow its end. */
    public synchronized boolean maybePostpone(Query query, int sizeBytes, boolean reserved, Duration patience) {
        boolean overtakes = !postponed.isEmpty() && !repeating.contains(query);
        // The second half of a pool is left to connections for which nothing waits yet.
        boolean crowded =
                bytes >= WINDOW_BYTES || budget.poolFor(sizeBytes, reserved).isHalfFull();
        if (bytes == 0 || !(overtakes || crowded)) {
            return false;
        }
        repeating.remove(query);
        postponed.put(query, sizeBytes);
        if (!deadlines.containsKey(query)) {
            deadlines.put(query, timer.schedule(query::giveUp, patience.toNanos(), TimeUnit.NANOSECONDS));
        }
        return true;
    }

    /** Forgets a query that may have been postponed. */
    public void ended(Query query) {
        synchronized (this) {
            Future<?> deadline = deadlines.remove(query);
            if (deadline == null) {
                return;
            }
            deadline.cancel(false);
            postponed.remove(query);
            repeating.remove(query);
        }
        resume();
    }

    /** Releases everything, because the connection is closed. */
    void close() {
        List<Query> queries;
        synchronized (this) {
            closed = true;
            taken.forEach(Pool::release);
            taken.clear();
            bytes = 0;
            queries = List.copyOf(postponed.keySet());
            postponed.clear();
        }
        queries.forEach(Query::giveUp);
    }

    private void release(Pool pool, int sizeBytes) {
        synchronized (this) {
            if (closed) {
                return;
            }
            pool.release(sizeBytes);
            taken.merge(pool, (long) -sizeBytes, Long::sum);
            bytes -= sizeBytes;
            sentAnswers++;
            if (postponed.isEmpty()) {
                return;
            }
        }
        resume();
    }

    private void resume() {
        List<Query> due = new ArrayList<>();
        synchronized (this) {
            long room = bytes == 0 && repeating.isEmpty() ? WINDOW_BYTES : 0;
            for (var entries = postponed.entrySet().iterator(); room > 0 && entries.hasNext(); entries.remove()) {
                var next = entries.next();
                due.add(next.getKey());
                room -= next.getValue();
            }
            repeating.addAll(due);
        }
        due.forEach(query -> handlers.execute(query::repeat));
    }

    private void watch() {
        watching = true;
        long sentBefore = sentAnswers;
        var unused = timer.schedule(() -> checkProgress(sentBefore), STALL_SECONDS, TimeUnit.SECONDS);
    }

    private synchronized void checkProgress(long sentBefore) {
        watching = false;
        if (sentAnswers == sentBefore
                && taken.entrySet().stream()
                        .anyMatch(part -> part.getValue() > 0 && part.getKey().isFull())) {
            disconnect.run();
        } else if (bytes > 0) {
            watch();
        }
    }
}
