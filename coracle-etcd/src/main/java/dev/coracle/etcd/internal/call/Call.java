package dev.coracle.etcd.internal.call;

import dev.coracle.etcd.internal.wire.Response;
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
 * One call, as a service sees it. Only {@link #execute}, {@link #whenDone} and {@link #isOpen} may be used outside of its event
 * loop. Whatever one of its steps throws ends it, and so does a step that cannot be scheduled.
 *
 * <p>gRPC queues what is sent, and flushes when the loop has run its other tasks, so many responses share one write.
 */
public final class Call implements Executor {
    /** A response up to this size needs no room. The limits on calls and streams bound their sum. */
    private static final int SMALL_BYTES = 4 << 10;

    /** For how many ticks a client may take nothing of a response that is in the way: of other connections, or otherwise. */
    private static final int SHORT_PATIENCE_TICKS = 3;

    private static final int LONG_PATIENCE_TICKS = 10;

    private final ServerCall<byte[], Response> grpc;
    private final Intake intake;
    private final EventExecutor loop;
    private final Runnable beforeStep;
    private final ResponseRoom.Claim room;
    private final Deque<Runnable> endTasks = new ArrayDeque<>(2);

    private volatile boolean open = true;

    /** What the call must still end with. Setting it takes no memory, and each tick tries again until the call has ended. */
    private volatile @Nullable Throwable failure;

    /** Whether a step may have been lost, so that the call's futures may never complete. */
    private volatile boolean broken;

    private volatile boolean followsState;

    private boolean begun;
    private boolean closed;
    private boolean ended;
    private boolean repeatable;

    /** Whether the call has ended between a response and the close. gRPC holds a unary response's buffer until the close. */
    private boolean needsLateClose;

    /** Whether {@link #room} holds a response that was sent, rather than room that has been granted for one. */
    private boolean sending;

    private int stalledTicks;

    /**
     * A call that has just begun.
     *
     * @param onRoom runs on the event loop when a response that had to wait may be sent
     * @param beforeStep lets tests make any step fail
     */
    Call(ServerCall<byte[], Response> grpc, Intake intake, Runnable onRoom, Runnable beforeStep) {
        this.grpc = grpc;
        this.intake = intake;
        this.beforeStep = beforeStep;
        loop = intake.loop();
        room = intake.connection().responses.newClaim(() -> execute(onRoom));
    }

    public Connection connection() {
        return intake.connection();
    }

    /** Runs a task on the call's event loop, later. If it throws, the call fails. */
    @Override
    public void execute(Runnable task) {
        try {
            beforeStep.run();
            loop.execute(() -> guard(task));
        } catch (RejectedExecutionException e) {
            // The server has closed, and has ended all calls before.
            open = false;
        } catch (RuntimeException | Error e) {
            failLater(e);
        }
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

    /** Passes a future's value to an action on the event loop, or fails the call with it. */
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
                // The future would swallow it.
                failLater(e);
            }
        });
    }

    /** Whether the client still waits for responses. */
    public boolean isOpen() {
        return open && failure == null;
    }

    /** Whether the client has taken most of what was sent, and no response waits for room. */
    public boolean isReady() {
        return isOpen() && !room.isWaiting() && grpc.isReady();
    }

    /** Lets one more request in, and stops counting the last one. It may be delivered before this method returns. */
    public void requestNext() {
        intake.onServed();
        grpc.request(1);
    }

    /** Declares that a unary call changes nothing, so that it may run again if its response has to wait for room. */
    public void allowRepetition() {
        repeatable = true;
    }

    /** Declares that the call's client waits for changes of this member's state, and must leave if they stop coming. */
    public void followState() {
        followsState = true;
    }

    /** Thread-safe. */
    void endIfFollowing() {
        if (followsState) {
            execute(() -> close(Errors.BEHIND));
        }
    }

    boolean isRepeatable() {
        return repeatable;
    }

    /**
     * Sends a response if there is room for it. Otherwise the call waits for room, and the caller drops the response, and makes
     * it anew when the call is ready again. So a call that waits takes no memory.
     */
    public boolean maybeSend(Response response) {
        return isOpen() && maybeWrite(response, true);
    }

    /** Sends a response that is small, or cannot be made again. Returns false if the call has ended instead. */
    public boolean send(Response response) {
        if (isOpen() && !maybeWrite(response, false)) {
            close(Status.UNAVAILABLE.withDescription("response: its " + response.size()
                    + " bytes were dropped, because clients have not taken earlier ones; the write has taken effect"));
        }
        return isOpen();
    }

    private boolean maybeWrite(Response message, boolean mayWait) {
        Response response = intake.encode(message);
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
        // If gRPC holds little, it will not report when that is written.
        maybeReleaseRoom();
        return true;
    }

    /** Gives the room of a response back if the client has taken most of it. */
    void maybeReleaseRoom() {
        if (sending && grpc.isReady()) {
            sending = false;
            stalledTicks = 0;
            room.release();
        }
    }

    /** Gives back room that was granted for a response which is no longer due. */
    void releaseUnusedRoom() {
        if (!sending && room.isHeld()) {
            room.release();
        }
    }

    boolean waitsForRoom() {
        return room.isWaiting();
    }

    /** Ends the call, unless it has ended. If a step has failed, it ends with that instead. */
    public void close(Status status) {
        Throwable thrown = failure;
        open = false;
        if (!closed) {
            if (!sending) {
                room.release();
            }
            beforeStep.run();
            grpc.close(thrown == null ? status : Errors.of(thrown), new Metadata());
            closed = true;
        }
    }

    /** Ends the call with what one of its steps has thrown. It never throws. */
    void fail(Throwable thrown) {
        broken |= thrown instanceof Error;
        failure = thrown;
        try {
            close(Status.INTERNAL);
            failure = null;
        } catch (RuntimeException | Error again) {
            // The next tick tries again.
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

    /** Whether {@link #onTick} has anything to do. Thread-safe. */
    boolean needsTicks() {
        return broken || room.isWaiting() || room.isHeld();
    }

    /** Ends the call if a step has failed, or if a response that its client does not take is in the way. */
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

    /** Ends the call if its client has long taken nothing. For a service that keeps other memory for it meanwhile. */
    public void resetIfStalled() {
        if (stalledTicks >= LONG_PATIENCE_TICKS) {
            reset();
        }
    }

    /** A status would wait behind the responses. With this error, as with UNAVAILABLE, etcd's clients resume their watches. */
    private void reset() {
        room.blame();
        intake.reset(Http2Error.INTERNAL_ERROR);
    }

    /** Runs a task on the event loop when the call is over, or now if it is. If it throws, it runs again. */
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

    Intake intake() {
        return intake;
    }

    void onEnded() {
        needsLateClose |= broken && begun && !closed;
        open = false;
        closed = true;
        ended = true;
        sending = false;
    }

    /** Frees what a call that has ended still has. It may be repeated. */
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
