package dev.coracle.internal.requests.command;

import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.requests.retry.LeaderRequestRouter;
import dev.coracle.internal.requests.rpc.RpcClientUtils;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the reads that the application finishes on its own threads. Fails a read at its deadline or when the member
 * stops, without waiting for the application. Thread-safe.
 */
public final class UnfinishedReads {
    /** How often the deadlines are checked. */
    private static final long CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private record Read(long number, long deadlineNanos, Reply<?> reply) {}

    private final LeaderRequestRouter route;

    /**
     * The reads, ordered by deadline. The thread that removes a read must respond to it. The set is the lock for itself
     * and for the fields below.
     */
    private final NavigableSet<Read> reads = new TreeSet<>((first, second) -> Long.signum(
            first.deadlineNanos != second.deadlineNanos
                    ? first.deadlineNanos - second.deadlineNanos
                    : first.number - second.number));

    private long lastNumber;

    /** Whether a deadline check is scheduled. */
    private boolean checking;

    public UnfinishedReads(LeaderRequestRouter route) {
        this.route = route;
    }

    /** Completes {@code reply} with a read's result or its expiry, or passes the read's exception to {@code onThrown}. */
    public <T extends @Nullable Object> void add(
            CompletableFuture<T> result, long deadlineNanos, Reply<T> reply, Consumer<Throwable> onThrown) {
        Read read;
        synchronized (reads) {
            read = new Read(++lastNumber, deadlineNanos, reply);
            reads.add(read);
        }
        var unused = result.whenComplete((value, thrown) -> {
            if (!remove(read)) {
                return;
            }
            if (thrown == null) {
                reply.done(value);
            } else {
                onThrown.accept(RpcClientUtils.cause(thrown));
            }
        });
        scheduleCheck();
    }

    private boolean remove(Read read) {
        synchronized (reads) {
            return reads.remove(read);
        }
    }

    /**
     * Returns whether a deadline has passed or the member has stopped. If so, that is the likely cause of a read's
     * exception, and the caller reports {@link #expiry} instead.
     */
    public boolean isOver(long deadlineNanos) {
        return route.hasStopped() || route.nanoTime() - deadlineNanos >= 0;
    }

    public Failure expiry() {
        return route.hasStopped()
                ? route.notRunning()
                : ReplyCallbackFactory.failure(Failure.Kind.TIMED_OUT, "the state machine did not answer in time");
    }

    private void scheduleCheck() {
        synchronized (reads) {
            if (checking || reads.isEmpty()) {
                return;
            }
            checking = true;
        }
        try {
            route.schedule(this::check, CHECK_NANOS);
        } catch (Error error) {
            // Clear the flag, so that the next read tries to schedule the check again.
            synchronized (reads) {
                checking = false;
            }
            throw error;
        }
    }

    private void check() {
        try {
            for (Read read = takeOverdue(); read != null; read = takeOverdue()) {
                read.reply.failed(expiry());
            }
        } finally {
            synchronized (reads) {
                checking = false;
            }
            scheduleCheck();
        }
    }

    private @Nullable Read takeOverdue() {
        synchronized (reads) {
            return !reads.isEmpty() && isOver(reads.first().deadlineNanos) ? reads.pollFirst() : null;
        }
    }
}
