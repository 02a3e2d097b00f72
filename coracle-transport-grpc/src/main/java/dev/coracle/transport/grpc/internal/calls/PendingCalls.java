package dev.coracle.transport.grpc.internal.calls;

import dev.coracle.transport.grpc.internal.support.NetworkThreads;
import io.grpc.Deadline;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The requests on one connection that have not ended, by number. One timer serves all their deadlines. Thread-safe. */
final class PendingCalls {
    /** A check visits every request, so deadlines that lie close together share one. */
    private static final long MIN_CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    /** The timer keeps this object in memory, so it does not wait for distant deadlines. */
    private static final long MAX_CHECK_NANOS = TimeUnit.SECONDS.toNanos(1);

    private enum Delivery {
        SENT,
        WITHDRAWN
    }

    /**
     * A request, and the future of its reply. Sending it races with failing it: either it is sent, or the caller learns
     * that it was not sent, never both.
     */
    final class Call extends CompletableFuture<byte[]> {
        final Long number = numbers.incrementAndGet();

        /** The number of frames received before the request was made. */
        final long framesBefore;

        /**
         * Whether the reply has arrived. Until it is delivered, only the deadline may fail the request. Written by the event
         * loop, and read after that has reported the end of the connection.
         */
        boolean replied;

        private final Deadline deadline;
        private final AtomicReference<@Nullable Delivery> delivery = new AtomicReference<>();

        private Call(long framesBefore, Deadline deadline) {
            this.framesBefore = framesBefore;
            this.deadline = deadline;
        }

        /** Called before the request is written. Returns false if it must no longer be sent. */
        boolean maybeMarkSent() {
            return !isDone() && delivery.compareAndSet(null, Delivery.SENT);
        }

        /** Called before a failure is reported. Withdraws the request unless it has already been sent. */
        boolean mayHaveArrived() {
            return !delivery.compareAndSet(null, Delivery.WITHDRAWN) && delivery.get() == Delivery.SENT;
        }

        @Override
        public boolean complete(byte[] reply) {
            remove();
            return super.complete(reply);
        }

        @Override
        public boolean completeExceptionally(Throwable failure) {
            remove();
            return super.completeExceptionally(failure);
        }

        @Override
        public boolean cancel(boolean mayInterruptIfRunning) {
            remove();
            return super.cancel(mayInterruptIfRunning);
        }

        private void remove() {
            if (calls.remove(number) != null) {
                onRemoved.run();
            }
        }
    }

    private record PlannedCheck(Deadline due, Future<?> timer) {}

    private final NetworkThreads threads;
    private final Consumer<Call> onDeadline;
    private final Runnable onRemoved;
    private final Map<Long, Call> calls = new ConcurrentHashMap<>();
    private final AtomicLong numbers = new AtomicLong();

    /** A new call is added before this is read, and a check clears this before it reads the calls, so none is missed. */
    private volatile @Nullable PlannedCheck nextCheck;

    /**
     * @param onDeadline fails a request whose time is up
     * @param onRemoved runs once for each request, before its future completes
     */
    PendingCalls(NetworkThreads threads, Consumer<Call> onDeadline, Runnable onRemoved) {
        this.threads = threads;
        this.onDeadline = onDeadline;
        this.onRemoved = onRemoved;
    }

    /** Adds a request, which stays until its future completes. */
    Call add(long framesBefore, long timeoutNanos) {
        Call call = new Call(framesBefore, Deadline.after(timeoutNanos, TimeUnit.NANOSECONDS));
        calls.put(call.number, call);
        if (!isCheckedBy(call.deadline)) {
            scheduleCheck(call.deadline);
        }
        return call;
    }

    @Nullable
    Call get(long number) {
        return calls.get(number);
    }

    int size() {
        return calls.size();
    }

    void forEach(Consumer<Call> action) {
        calls.values().forEach(action);
    }

    private boolean isCheckedBy(Deadline deadline) {
        PlannedCheck check = nextCheck;
        return check != null && check.due.isBefore(deadline.offset(MIN_CHECK_NANOS, TimeUnit.NANOSECONDS));
    }

    private synchronized void scheduleCheck(Deadline deadline) {
        if (isCheckedBy(deadline)) {
            return;
        }
        PlannedCheck later = nextCheck;
        if (later != null) {
            later.timer.cancel(false);
        }
        long leftNanos = deadline.timeRemaining(TimeUnit.NANOSECONDS);
        long delayNanos = Math.max(MIN_CHECK_NANOS, Math.min(leftNanos, MAX_CHECK_NANOS));
        nextCheck = new PlannedCheck(
                Deadline.after(delayNanos, TimeUnit.NANOSECONDS), threads.atDeadline(delayNanos, this::check));
    }

    private void check() {
        synchronized (this) {
            nextCheck = null;
        }
        Deadline now = Deadline.after(0, TimeUnit.NANOSECONDS);
        boolean closing = threads.control.isShutdown();
        List<Call> overdue = new ArrayList<>();
        Deadline earliest = null;
        for (Call call : calls.values()) {
            if (closing || !now.isBefore(call.deadline)) {
                overdue.add(call);
            } else {
                earliest = earliest == null ? call.deadline : earliest.minimum(call.deadline);
            }
        }
        if (earliest != null) {
            scheduleCheck(earliest);
        }
        overdue.forEach(onDeadline);
    }
}
