package dev.coracle.testkit.internal.world;

import dev.coracle.codec.CodecException;
import dev.coracle.testkit.internal.base.EventQueue;
import dev.coracle.testkit.internal.world.SimulatedNetworkLinks.Port;
import dev.coracle.transport.tcp.internal.bundles.BatchResponseCollector;
import dev.coracle.transport.tcp.internal.bundles.ConnectionScheduler;
import dev.coracle.transport.tcp.internal.bundles.OutgoingCalls;
import dev.coracle.transport.tcp.internal.spi.CallHandler;
import dev.coracle.transport.tcp.internal.wire.CallFailures;
import dev.coracle.transport.tcp.internal.wire.CallPart;
import dev.coracle.transport.tcp.internal.wire.CallRequest;
import dev.coracle.transport.tcp.internal.wire.CallStatus;
import dev.coracle.transport.tcp.internal.wire.StatusCode;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A simulated connection that carries batches of requests. Both ends run the real transport code. Like TCP, it delivers
 * the frames of each direction in order, and drops all frames after a lost one. It can therefore break between two
 * batches, or between the partial replies to one batch.
 */
final class SimulatedRpcConnection implements OutgoingCalls.Link {
    /**
     * The simulated time that the sending thread takes to wake up. Requests made in that time are sent in the same
     * batch.
     */
    private static final long WAKE_NANOS = 20_000;

    private final EventQueue events;
    private final SimulatedNetworkLinks wires;
    private final SimProcess caller;
    private final String address;
    private final Port port;
    private final OutgoingCalls calls;
    private final Direction requests;
    private final Direction replies;
    private Runnable onBroken = () -> {};
    private boolean open = true;

    private record ProcessTimers(EventQueue events, SimProcess process) implements ConnectionScheduler {
        @Override
        public long nanoTime() {
            return events.nowNanos();
        }

        @Override
        public void execute(Runnable task) {
            process.after(WAKE_NANOS, task);
        }

        @Override
        public void schedule(Runnable task, long delayNanos) {
            process.after(delayNanos, task);
        }

        @Override
        public boolean isClosing() {
            return false;
        }
    }

    SimulatedRpcConnection(
            EventQueue events, SimulatedNetworkLinks wires, SimProcess caller, String address, Port port) {
        this.events = events;
        this.wires = wires;
        this.caller = caller;
        this.address = address;
        this.port = port;
        requests = new Direction(caller, port.process());
        replies = new Direction(port.process(), caller);
        calls = new OutgoingCalls(address, this, new ProcessTimers(events, caller));
        calls.allowBundles(CallPart.FRAME_BYTES);
    }

    /** Checks whether the connection accepts new requests. */
    boolean isOpen() {
        return open;
    }

    void whenBroken(Runnable action) {
        onBroken = action;
    }

    /**
     * Sends a request, or returns null if the connection no longer accepts requests. Unlike on a real network, a killed
     * peer is noticed immediately. A request to such a peer is therefore not sent at all, and can safely be retried.
     */
    @Nullable
    CompletableFuture<byte[]> call(CallRequest request, Duration timeout) {
        open &= port.equals(wires.listening(address));
        return open ? calls.add(request, timeout.toNanos(), true) : null;
    }

    /** Makes the caller notice, after a delay, that the connection has broken. */
    void breakAfter(long nanos) {
        caller.after(nanos, () -> {
            open = false;
            replies.lost = true;
            onBroken.run();
            calls.failAll("the connection broke");
        });
    }

    @Override
    public boolean isReady() {
        return true;
    }

    @Override
    public void send(List<CallPart> frame) {
        byte[] bytes = CallPart.CODEC.encode(frame);
        requests.send(() -> {
            if (port.equals(wires.listening(address))) {
                serve(bytes);
            } else {
                breakAfter(wires.delay());
            }
        });
    }

    @Override
    public void onCallEnded() {}

    @Override
    public void retire() {
        open = false;
    }

    private void serve(byte[] bytes) {
        CallPart bundle;
        try {
            bundle = CallPart.CODEC.decode(bytes).get(0);
        } catch (CodecException e) {
            throw new AssertionError("a bundle cannot be decoded", e);
        }
        wires.note(bytes.length);
        List<CallRequest> received = bundle.bundle();
        BatchResponseCollector answers = new BatchResponseCollector(
                bundle.number(),
                received,
                new ProcessTimers(events, port.process()),
                frame -> replies.send(() -> {
                    calls.receive(frame).run();
                    calls.resume();
                }));
        for (int i = 0; i < received.size() && !port.process().hasEnded(); i++) {
            BundledResponder responder = new BundledResponder(answers, bundle.number() + i);
            String other = SimulatedRemoteCalls.otherCluster(port, received.get(i));
            if (other == null) {
                SimulatedRemoteCalls.serve(port, received.get(i), responder);
            } else {
                responder.end(StatusCode.FAILED_PRECONDITION.withText(CallFailures.OTHER_KIND + other), true, null);
            }
        }
    }

    /** One direction of the connection, which delivers frames in order. */
    private final class Direction {
        private final SimProcess sender;
        private final SimProcess receiver;
        private long lastArrivalNanos;
        private boolean lost;

        Direction(SimProcess sender, SimProcess receiver) {
            this.sender = sender;
            this.receiver = receiver;
        }

        /** Sends a frame. {@code onArrival} runs in the receiver when the frame arrives. */
        void send(Runnable onArrival) {
            if (lost || sender.hasEnded()) {
                return;
            }
            String from = sender.host().address();
            String to = receiver.host().address();
            if (wires.loses(sender, to)) {
                lost = true;
                // Simulate either a reset, which the caller notices immediately, or a silent loss, during which the
                // caller keeps sending.
                long delayNanos = wires.delay();
                breakAfter(delayNanos % 4 == 0 ? SimulatedRemoteCalls.CONNECT_NANOS : delayNanos);
                return;
            }
            long sentNanos = events.nowNanos();
            lastArrivalNanos = Math.max(lastArrivalNanos + 1, sentNanos + wires.delay(from, to));
            events.after(lastArrivalNanos - sentNanos, () -> {
                if (wires.wasReset(from, to, sentNanos)) {
                    lost = true;
                } else {
                    receiver.arrives(0, onArrival);
                }
            });
        }
    }

    private static final class BundledResponder implements CallHandler.Responder {
        private final BatchResponseCollector bundle;
        private final long number;
        private boolean ended;

        BundledResponder(BatchResponseCollector bundle, long number) {
            this.bundle = bundle;
            this.number = number;
        }

        @Override
        public void answer(byte[] response) {
            end(CallStatus.OK, false, response);
        }

        @Override
        public void waits() {
            bundle.waits(number);
        }

        @Override
        public void refuse(String text) {
            end(StatusCode.ABORTED.withText(text), true, null);
        }

        @Override
        public void unknown(String text) {
            end(StatusCode.UNKNOWN.withText(text), false, null);
        }

        void end(CallStatus status, boolean refused, byte @Nullable [] response) {
            if (!ended) {
                ended = true;
                bundle.add(CallPart.reply(number, status, refused, response));
            }
        }
    }
}
