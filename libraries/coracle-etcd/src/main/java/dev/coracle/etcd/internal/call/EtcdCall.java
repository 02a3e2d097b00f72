package dev.coracle.etcd.internal.call;

import dev.coracle.etcd.internal.wire.EtcdResponse;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.util.concurrent.EventExecutor;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One client call, as seen by a service. Only {@link #execute}, {@link #whenDone} and {@link #isOpen} may be used
 * outside the call's event loop. The call fails if one of its tasks throws or cannot be scheduled.
 *
 * <p>gRPC queues responses, and flushes them when the event loop has run its other tasks, so many responses share one
 * write.
 */
public final class EtcdCall implements Executor {
    /**
     * The size in bytes up to which a response is sent without reserving memory for it. The total size of these small
     * responses is still bounded, because the numbers of calls and streams are limited.
     */
    private static final int SMALL_BYTES = 4 << 10;

    /**
     * The number of ticks after which a call is aborted if its client is not reading a large response. A tick is about
     * a second. This short timeout applies while other connections are waiting for memory for their responses. When
     * memory is less scarce, {@code LONG_PATIENCE_TICKS} applies instead.
     */
    private static final int SHORT_PATIENCE_TICKS = 3;

    private static final int LONG_PATIENCE_TICKS = 10;

    private final ServerCall<byte[], EtcdResponse> grpc;
    private final CallMemoryTracker intake;
    private final EventExecutor loop;
    private final Runnable beforeStep;
    private final ResponseMemoryBudget.Claim room;
    private final Deque<Runnable> endTasks = new ArrayDeque<>(2);

    private volatile boolean open = true;

    /**
     * The failure with which the call must end, or null. The failure is recorded here because that needs no memory
     * allocation. If ending the call fails, for example because the heap is full, the periodic tick tries again.
     */
    private volatile @Nullable Throwable failure;

    /**
     * Whether an error, such as running out of memory, may have prevented one of this call's tasks from running.
     * Futures that depend on that task may then never complete.
     */
    private volatile boolean broken;

    private volatile boolean followsState;

    private boolean begun;
    private boolean closed;
    private boolean ended;
    private boolean repeatable;

    /**
     * Whether {@code close} must still be called on the gRPC call, although the call has already ended. This is
     * necessary once a response was sent, because gRPC frees the buffer of a unary response only in {@code close}.
     */
    private boolean needsLateClose;

    /**
     * Whether the current response has already been passed to gRPC. {@link #room} is that response's memory
     * reservation.
     */
    private boolean sending;

    private int stalledTicks;

    /**
     * Creates a call.
     *
     * @param onRoom runs on the event loop when memory has become available for a response that could not be sent
     *     earlier
     * @param beforeStep a hook that runs before each of the call's tasks, so that tests can inject failures
     */
    EtcdCall(ServerCall<byte[], EtcdResponse> grpc, CallMemoryTracker intake, Runnable onRoom, Runnable beforeStep) {
        this.grpc = grpc;
        this.intake = intake;
        this.beforeStep = beforeStep;
        loop = intake.loop();
        room = intake.connection().responses.newClaim(() -> execute(onRoom));
    }

    public ClientConnectionState connection() {
        return intake.connection();
    }

    /** Runs a task on the call's event loop, later. If it throws, the call fails. */
    @Override
    public void execute(Runnable task) {
        try {
            beforeStep.run();
            loop.execute(() -> guard(task));
        } catch (RejectedExecutionException e) {
            // Drop the task, because the server has shut down and ended all calls.
            open = false;
        } catch (RuntimeException | Error e) {
            failLater(e);
        }
    }

    /** Runs a task after a short delay, even if the call is over by then. If it throws, the call fails. */
    public void schedule(Runnable task, long delayNanos) {
        var unused = loop.schedule(() -> guard(task), delayNanos, TimeUnit.NANOSECONDS);
    }

    /** Runs a task at intervals, until the call is over. If it throws, the call fails. */
    public void repeat(Runnable task, Duration interval) {
        long nanos = interval.toNanos();
        Future<?> timer = loop.scheduleWithFixedDelay(() -> guard(task), nanos, nanos, TimeUnit.NANOSECONDS);
        whenEnded(() -> timer.cancel(false));
    }

    /** Runs a task now. If it throws, the call fails. */
    void guard(Runnable task) {
        try {
            beforeStep.run();
            task.run();
        } catch (RuntimeException | Error e) {
            fail(e);
        }
    }

    /** Passes a future's result to an action on the event loop, or fails the call if the future fails. */
    public <T> void whenDone(CompletableFuture<T> future, Consumer<T> action) {
        var unused = future.whenComplete((value, thrown) -> {
            try {
                Runnable task = thrown == null ? () -> action.accept(value) : () -> fail(thrown);
                if (loop.inEventLoop()) {
                    guard(task);
                } else {
                    execute(task);
                }
            } catch (Error e) {
                // Fail the call here, because the future would swallow the exception.
                failLater(e);
            }
        });
    }

    /** Whether the client still waits for responses. */
    public boolean isOpen() {
        return open && failure == null;
    }

    /**
     * Checks whether another response may be sent: the client has read most of the earlier data, and no response is
     * waiting for memory.
     */
    public boolean isReady() {
        return isOpen() && !room.isWaiting() && grpc.isReady();
    }

    /**
     * Requests the next message from the client, and releases the memory reserved for the previous message. The next
     * message may be delivered before this method returns.
     */
    public void requestNext() {
        intake.onServed();
        grpc.request(1);
    }

    /**
     * Marks this unary call as read-only. If there is no memory for the response, the response can then be discarded,
     * and the request can be executed again later.
     */
    public void allowRepetition() {
        repeatable = true;
    }

    /**
     * Marks this call as waiting for changes to this member's state, so that it is closed if the member falls behind.
     */
    public void followState() {
        followsState = true;
    }

    /**
     * Closes this call if it is waiting for changes to the member's state (see {@code followState}). Called when the
     * member has fallen behind the cluster. Thread-safe.
     */
    void endIfFollowing() {
        if (followsState) {
            execute(() -> close(EtcdErrors.BEHIND));
        }
    }

    boolean isRepeatable() {
        return repeatable;
    }

    /**
     * Sends a response if memory can be reserved for it, and returns whether it was sent. If there is no memory, this
     * call starts waiting for some. The caller must then discard the response, so that it uses no memory during the
     * wait, and build it again when this call is ready.
     */
    public boolean maybeSend(EtcdResponse response) {
        return isOpen() && maybeWrite(response, true);
    }

    /**
     * Sends a response without waiting for memory, and returns whether it was sent. If no memory is available, the call
     * is closed with an error. Use this method for a response that is small or cannot be built again.
     */
    public boolean send(EtcdResponse response) {
        if (isOpen() && !maybeWrite(response, false)) {
            close(Status.UNAVAILABLE.withDescription("response: its " + response.size()
                    + " bytes were dropped, because clients have not read earlier ones; the write has taken effect"));
        }
        return isOpen();
    }

    private boolean maybeWrite(EtcdResponse message, boolean mayWait) {
        EtcdResponse response = intake.encode(message);
        if (response.size() > SMALL_BYTES) {
            sending = room.maybeReserve(response.size(), mayWait);
            if (!sending) {
                return false;
            }
        }
        beforeStep.run();
        if (!begun) {
            begun = true;
            grpc.sendHeaders(new Metadata());
        }
        grpc.sendMessage(response);
        // Try to release the response's memory reservation now. It is normally released when gRPC calls onReady, but
        // gRPC does not do so after a small write.
        maybeReleaseRoom();
        return true;
    }

    /**
     * Releases the memory that was reserved for the response being sent, if the client has already read most of that
     * response.
     */
    void maybeReleaseRoom() {
        if (sending && grpc.isReady()) {
            sending = false;
            stalledTicks = 0;
            room.release();
        }
    }

    /** Releases the memory reserved for a response, if that response no longer needs to be sent. */
    void releaseUnusedRoom() {
        if (!sending && room.isHeld()) {
            room.release();
        }
    }

    boolean waitsForRoom() {
        return room.isWaiting();
    }

    /**
     * Ends the call with the given status, unless it has already ended. If a task of this call has thrown an exception,
     * the client gets that failure instead of {@code status}.
     */
    public void close(Status status) {
        Throwable thrown = failure;
        open = false;
        if (!closed) {
            if (!sending) {
                room.release();
            }
            beforeStep.run();
            grpc.close(thrown == null ? status : EtcdErrors.of(thrown), new Metadata());
            closed = true;
        }
    }

    /** Ends the call with an exception that one of its tasks has thrown. This method never throws. */
    void fail(Throwable thrown) {
        broken |= thrown instanceof Error;
        failure = thrown;
        try {
            close(Status.INTERNAL);
            failure = null;
        } catch (RuntimeException | Error again) {
            // Closing the call has failed too. The next periodic onTick() will try to close it again.
            broken = true;
        }
    }

    private void failLater(Throwable thrown) {
        broken = true;
        failure = thrown;
    }

    boolean isBroken() {
        return broken;
    }

    /**
     * Returns whether this call needs the periodic check in {@link #onTick}. That is the case after an error, and while
     * the call has reserved memory or is waiting for memory. Thread-safe.
     */
    boolean needsTicks() {
        return broken || room.isWaiting() || room.isHeld();
    }

    /**
     * Performs the periodic check of this call. It ends the call if one of its tasks has failed, or if its client has
     * stopped reading a response while other calls need that response's memory.
     */
    void onTick() {
        Throwable thrown = failure;
        if (thrown != null) {
            fail(thrown);
        }
        stalledTicks = sending && !intake.hasSentMore() ? stalledTicks + 1 : 0;
        if ((failure != null && !closed) || (stalledTicks >= SHORT_PATIENCE_TICKS && isInTheWay())) {
            reset();
        }
    }

    private boolean isInTheWay() {
        return switch (room.pressure()) {
            case NONE -> false;
            case LOW -> stalledTicks >= LONG_PATIENCE_TICKS;
            case HIGH -> true;
        };
    }

    /**
     * Ends the call if its client has read nothing for a long time. A service uses this method when a stalled client
     * would keep the service's own data in memory.
     */
    public void resetIfStalled() {
        if (stalledTicks >= LONG_PATIENCE_TICKS) {
            reset();
        }
    }

    /**
     * Ends the call by resetting its HTTP/2 stream. A gRPC status cannot be used, because it would be queued behind the
     * responses that the client is not reading. etcd's clients resume their watches after such a reset.
     */
    private void reset() {
        room.blame();
        intake.reset(Http2Error.INTERNAL_ERROR);
    }

    /**
     * Runs a task on the event loop when the call ends, or immediately if it has already ended. A task that throws is
     * retried.
     */
    public void whenEnded(Runnable task) {
        if (ended) {
            task.run();
        } else {
            endTasks.addLast(task);
        }
    }

    boolean hasEnded() {
        return ended;
    }

    CallMemoryTracker intake() {
        return intake;
    }

    void onEnded() {
        needsLateClose |= broken && begun && !closed;
        open = false;
        closed = true;
        ended = true;
        sending = false;
    }

    /** Releases the resources of a call that has ended. May be called repeatedly. */
    void cleanUp() {
        room.release();
        while (!endTasks.isEmpty()) {
            endTasks.getFirst().run();
            endTasks.removeFirst();
        }
        if (needsLateClose) {
            needsLateClose = false;
            grpc.close(Status.CANCELLED, new Metadata());
        }
    }
}
