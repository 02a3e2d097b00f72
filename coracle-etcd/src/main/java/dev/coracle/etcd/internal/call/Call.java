package dev.coracle.etcd.internal.call;

import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.netty.util.concurrent.EventExecutor;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/**
 * One call, as a service sees it. Only {@link #execute} and {@link #isOpen} may be used outside of its event loop.
 *
 * <p>gRPC queues what is sent, and flushes when the loop has run its other tasks, so many responses share one write.
 */
public final class Call implements Executor {
    /** A response up to this size is never dropped. The limits on calls and streams bound their sum. */
    private static final int SMALL_BYTES = 4 << 10;

    private final ServerCall<byte[], byte[]> grpc;
    private final Inbound.Intake intake;
    private final EventExecutor loop;
    private final AtomicLong unsentTotal;
    private final long maxUnsentBytes;
    private final List<Runnable> endTasks = new ArrayList<>(2);

    private volatile boolean open = true;
    private boolean begun;
    private boolean ended;
    private long unsentBytes;

    /** All calls share {@code unsentTotal}, the bytes of the large responses that they still hold. */
    Call(ServerCall<byte[], byte[]> grpc, Inbound.Intake intake, AtomicLong unsentTotal, long maxUnsentBytes) {
        this.grpc = grpc;
        this.intake = intake;
        loop = intake.loop();
        this.unsentTotal = unsentTotal;
        this.maxUnsentBytes = maxUnsentBytes;
    }

    /** Runs a task on the call's event loop, later. If it throws, the call fails. */
    @Override
    public void execute(Runnable task) {
        try {
            loop.execute(() -> guard(task));
        } catch (RejectedExecutionException e) {
            // The server has closed, and has ended all calls before.
            open = false;
        }
    }

    /** Runs a task now. If it throws, the call fails. */
    void guard(Runnable task) {
        try {
            task.run();
        } catch (RuntimeException e) {
            close(Errors.of(e));
        }
    }

    /** Passes a future's value to an action on the event loop, or fails the call with it. */
    public <T> void whenDone(CompletableFuture<T> future, Consumer<T> action) {
        var unused = future.whenComplete((value, failure) -> {
            Runnable task = failure == null ? () -> action.accept(value) : () -> close(Errors.of(failure));
            if (loop.inEventLoop()) {
                guard(task);
            } else {
                execute(task);
            }
        });
    }

    /** Whether the client still waits for responses. */
    public boolean isOpen() {
        return open;
    }

    /** Whether the client has taken most of what was sent. */
    public boolean isReady() {
        return open && grpc.isReady();
    }

    /** Lets one more request in, and stops counting the last one. It may be delivered before this method returns. */
    public void requestNext() {
        intake.onServed();
        grpc.request(1);
    }

    /** Sends a response, and returns false if the call has ended instead. */
    public boolean send(byte[] response) {
        if (open && response.length > SMALL_BYTES) {
            unsentBytes += response.length;
            // Only the others count against the limit, so that a response of any size can be sent.
            if (unsentTotal.getAndAdd(response.length) > maxUnsentBytes) {
                close(Status.UNAVAILABLE.withDescription("response: its " + response.length
                        + " bytes were dropped, because clients have not taken over " + maxUnsentBytes
                        + " bytes of earlier ones; a write has taken effect, and a read may be repeated"));
            }
        }
        if (!open) {
            return false;
        }
        if (!begun) {
            begun = true;
            grpc.sendHeaders(new Metadata());
        }
        grpc.sendMessage(response);
        if (unsentBytes != 0 && grpc.isReady()) {
            // gRPC holds little, and will not report when that is written.
            onDrained();
        }
        return true;
    }

    /** Ends the call, unless it has ended. */
    public void close(Status status) {
        if (open) {
            open = false;
            grpc.close(status, new Metadata());
        }
    }

    /** Runs a task on the event loop when the call is over, or now if it is. */
    public void whenEnded(Runnable task) {
        if (ended) {
            task.run();
        } else {
            endTasks.add(task);
        }
    }

    boolean hasEnded() {
        return ended;
    }

    Inbound.Intake intake() {
        return intake;
    }

    /** Notes that what was sent no longer takes memory. */
    void onDrained() {
        if (unsentBytes != 0) {
            unsentTotal.addAndGet(-unsentBytes);
            unsentBytes = 0;
        }
    }

    void onEnded() {
        open = false;
        ended = true;
        onDrained();
        endTasks.forEach(Runnable::run);
    }
}
