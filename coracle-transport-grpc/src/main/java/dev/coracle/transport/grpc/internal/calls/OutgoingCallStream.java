package dev.coracle.transport.grpc.internal.calls;

import dev.coracle.codec.CodecException;
import dev.coracle.transport.grpc.CallException;
import dev.coracle.transport.grpc.internal.dial.Dialer;
import dev.coracle.transport.grpc.internal.frames.FrameConnection;
import dev.coracle.transport.grpc.internal.frames.FramedClientCall;
import dev.coracle.transport.grpc.internal.support.NetworkThreads;
import dev.coracle.transport.grpc.internal.support.Watchdog;
import dev.coracle.transport.grpc.internal.wire.CallPart;
import dev.coracle.transport.grpc.internal.wire.Payload;
import dev.coracle.transport.grpc.internal.wire.Statuses;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Requests to one node in frames on one connection, many in each. Whoever opens it sends by gRPC until the node has said
 * that it takes them; a connection that broke, or was idle, is not used again.
 */
final class OutgoingCallStream extends ClientCall.Listener<byte[]> {
    /** After a connection that the node did not take, how long until the next is tried. */
    private static final long RETRY_SECONDS = 10;

    private static final Duration MOST_IDLE = Duration.ofMinutes(1);

    /**
     * A request, from its call to its answer. Either the request leaves, or its caller is told that it has not: whoever comes
     * first decides.
     */
    private static final class Exchange {
        private enum Fate {
            SENT,
            WITHDRAWN
        }

        final CompletableFuture<byte[]> future = new CompletableFuture<>();

        /** How many frames had come when the request was made. */
        final long framesBefore;

        private final AtomicReference<@Nullable Fate> fate = new AtomicReference<>();

        Exchange(long framesBefore) {
            this.framesBefore = framesBefore;
        }

        /** Called before the request is handed to the connection; false if it must not be. */
        boolean leaves() {
            return !future.isDone() && fate.compareAndSet(null, Fate.SENT);
        }

        /** Called before the caller is told of a failure; tells whether the request may have arrived. */
        boolean mayHaveArrived() {
            return !fate.compareAndSet(null, Fate.WITHDRAWN) && fate.get() == Fate.SENT;
        }
    }

    /** What may be done with the connection, in this order. New requests are sent in {@code OPEN} alone. */
    private enum State {
        OPENING,
        OPEN,
        /** Requests that were sent may still be answered. */
        RETIRED,
        ENDED
    }

    private final NetworkThreads threads;
    private final String address;
    private final FramedClientCall call;
    private final int maxFrameBytes;
    private final CallBatcher requests;
    private final Map<Long, Exchange> open = new ConcurrentHashMap<>();
    private final AtomicLong numbers = new AtomicLong();
    private volatile State state = State.OPENING;

    /** How many frames have come. */
    private volatile long frames;

    /** Whether another connection may take the place of this one. */
    private volatile boolean over;

    private final Watchdog idle;

    /** Opens the connection. */
    OutgoingCallStream(NetworkThreads threads, Dialer dialer, String address, SocketAddress remote, int maxFrameBytes) {
        this.threads = threads;
        this.address = address;
        this.maxFrameBytes = CallBatcher.mostFrameBytes(maxFrameBytes);
        call = dialer.newFramedCall(remote, address, FrameConnection.CALLS, this.maxFrameBytes, Runnable::run);
        requests = new CallBatcher(threads.control, call::isReady, this::send);
        idle = new Watchdog(threads.timer, MOST_IDLE, this::retire);
    }

    /** Asks the node whether it takes requests here. */
    void begin() {
        call.start(this, new Metadata());
        call.request(1);
        call.sendMessage(Payload.of(CallPart.CODEC, List.of(CallPart.request(maxFrameBytes, new byte[0]))));
    }

    /** Tells whether requests may be sent. */
    boolean isOpen() {
        return state == State.OPEN;
    }

    /** Tells whether another connection may take the place of this one. */
    boolean isOver() {
        return over;
    }

    /**
     * Sends a request. Its future completes on one of the network's threads for calls, and may be cancelled.
     *
     * @return null if requests must not be sent here any more
     */
    @Nullable
    CompletableFuture<byte[]> call(byte[] request, Duration timeout) {
        Exchange exchange = new Exchange(frames);
        long number = numbers.incrementAndGet();
        // Before the state is read: whoever changes the state looks for open requests afterwards.
        open.put(number, exchange);
        if (state != State.OPEN) {
            open.remove(number);
            endIfUnused();
            return null;
        }
        ScheduledFuture<?> timer = threads.atDeadline(timeout.toNanos(), () -> expire(exchange));
        var unused = exchange.future.whenComplete((answer, trouble) -> {
            timer.cancel(false);
            open.remove(number);
            endIfUnused();
        });
        idle.progressed();
        requests.send(CallPart.request(number, request), open.size() == 1);
        return exchange.future;
    }

    private void send(List<CallPart> frame) {
        List<CallPart> leaving = new ArrayList<>();
        for (CallPart part : frame) {
            Exchange exchange = open.get(part.number());
            if (exchange != null && exchange.leaves()) {
                leaving.add(part);
            }
        }
        if (!leaving.isEmpty()) {
            call.sendMessage(Payload.of(CallPart.CODEC, leaving));
        }
    }

    private void expire(Exchange exchange) {
        if (fail(exchange, Status.DEADLINE_EXCEEDED) && frames == exchange.framesBefore) {
            // Perhaps nobody is at the other end any more.
            retire();
        }
    }

    /** Sends no more requests, and ends the connection once all are answered. */
    private void retire() {
        become(State.RETIRED);
        over = true;
        endIfUnused();
    }

    /** Goes on to a later state, never back. */
    private synchronized void become(State next) {
        state = next.compareTo(state) > 0 ? next : state;
    }

    private void endIfUnused() {
        if (state == State.RETIRED && open.isEmpty()) {
            end();
        }
    }

    /** Breaks off what is under way. */
    void end() {
        idle.stop();
        call.cancel(null, null);
    }

    /** Tells the caller of a failure; false if the request had ended before. */
    private boolean fail(Exchange exchange, Status status) {
        return exchange.future.completeExceptionally(
                Statuses.toException(status, false, exchange.mayHaveArrived(), address));
    }

    @Override
    @SuppressWarnings("NonAtomicVolatileUpdate") // Frames come one after the other.
    public void onMessage(byte[] frame) {
        frames++;
        call.request(1);
        if (state == State.OPENING) {
            become(State.OPEN);
            return;
        }
        List<CallPart> answers;
        try {
            answers = CallPart.CODEC.decode(frame);
        } catch (CodecException e) {
            onClose(Status.DATA_LOSS.withDescription("the answer is damaged: " + e.getMessage()), new Metadata());
            end();
            return;
        }
        // Taken out at once: the end of the connection, which may follow, fails all that are open.
        List<Runnable> endings = new ArrayList<>();
        for (CallPart answer : answers) {
            Exchange exchange = open.remove(answer.number());
            if (exchange != null) {
                endings.add(() -> take(answer, exchange));
            }
        }
        threads.answers.execute(() -> endings.forEach(Runnable::run));
    }

    private void take(CallPart answer, Exchange exchange) {
        Status status = answer.status();
        if (status.isOk()) {
            exchange.future.complete(answer.payload());
        } else {
            CallException failure = Statuses.toException(status, answer.refused(), true, address);
            if (failure.isOtherCluster()) {
                // The name may lead elsewhere by now.
                retire();
            }
            exchange.future.completeExceptionally(failure);
        }
    }

    @Override
    public void onReady() {
        requests.resume();
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
        if (state == State.OPENING) {
            var unused = threads.timer.schedule(() -> over = true, RETRY_SECONDS, TimeUnit.SECONDS);
        } else {
            over = true;
        }
        become(State.ENDED);
        idle.stop();
        // Whatever ended the connection says nothing of the requests that were sent before.
        Status reason = Status.UNAVAILABLE.withDescription(Statuses.text(status));
        threads.control.execute(() -> open.values().forEach(exchange -> fail(exchange, reason)));
    }
}
