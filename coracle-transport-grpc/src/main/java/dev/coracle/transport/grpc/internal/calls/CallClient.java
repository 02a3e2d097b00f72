package dev.coracle.transport.grpc.internal.calls;

import dev.coracle.codec.CodecException;
import dev.coracle.raft.Bytes;
import dev.coracle.transport.grpc.CallException;
import dev.coracle.transport.grpc.internal.dial.Dialer;
import dev.coracle.transport.grpc.internal.support.NetworkThreads;
import dev.coracle.transport.grpc.internal.wire.Batch;
import dev.coracle.transport.grpc.internal.wire.CallPart;
import dev.coracle.transport.grpc.internal.wire.CallRequest;
import dev.coracle.transport.grpc.internal.wire.GrpcMethods;
import dev.coracle.transport.grpc.internal.wire.Payload;
import dev.coracle.transport.grpc.internal.wire.Statuses;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ClientStreamTracer;
import io.grpc.Deadline;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** Sends requests: in frames to nodes that offer them, otherwise as unary gRPC calls. Thread-safe. */
public final class CallClient {

    public static final int MOST_CONNECTIONS = 256;

    private final Dialer dialer;
    private final NetworkThreads threads;
    private final long from;
    private final int maxRequestBytes;
    private final int maxCalls;
    private final AtomicInteger calls = new AtomicInteger();

    /** By address, for nodes that take requests in frames. */
    private final Map<String, OutgoingCallStream> framed = new ConcurrentHashMap<>();

    private boolean closed;

    public CallClient(NetworkThreads threads, Dialer dialer, long from, int maxFrameBytes, int maxCalls) {
        this.dialer = dialer;
        this.threads = threads;
        this.from = from;
        this.maxRequestBytes = maxFrameBytes - Batch.OVERHEAD_BYTES;
        this.maxCalls = maxCalls;
    }

    /** Sends a {@link CallRequest}. The future fails with a {@link CallException}, at the timeout at the latest. */
    public CompletableFuture<byte[]> call(long clusterId, String address, int kind, byte[] request, Duration timeout) {
        if (kind < 0) {
            throw new IllegalArgumentException("kind " + kind + " must not be negative");
        }
        CallRequest call = new CallRequest(clusterId, from, kind, Bytes.of(request));
        OutgoingCallStream frames = framed.get(address);
        // A long request would hold up the others on the one connection.
        if (frames != null && frames.isOpen() && request.length <= CallPart.FRAME_BYTES / 2) {
            CompletableFuture<byte[]> future = call(frames, address, CallRequest.CODEC.encode(call), timeout);
            if (future != null) {
                return future;
            }
        }
        return unary(address, GrpcMethods.CALL, Payload.of(CallRequest.CODEC, call), timeout, bytes -> bytes);
    }

    /** Sends a request in a frame; null if that connection is not used any more. */
    private @Nullable CompletableFuture<byte[]> call(
            OutgoingCallStream frames, String address, byte[] request, Duration timeout) {
        CallException refusal = admit(address, request.length);
        if (refusal != null) {
            return CompletableFuture.failedFuture(refusal);
        }
        CompletableFuture<byte[]> future = frames.call(request, timeout);
        if (future == null) {
            calls.decrementAndGet();
        } else {
            var unused = future.whenComplete((answer, trouble) -> calls.decrementAndGet());
        }
        return future;
    }

    /** Counts a request; says why it must not leave, and does not count it then. */
    private @Nullable CallException admit(String address, int bytes) {
        if (bytes > maxRequestBytes) {
            return refused(address, "a request of " + bytes + " bytes is more than the limit of " + maxRequestBytes);
        }
        // Behind blocked callbacks, answers stay queued after their requests have timed out.
        if (calls.incrementAndGet() > maxCalls || threads.answers.getQueue().size() > maxCalls) {
            calls.decrementAndGet();
            return new CallException(
                    CallException.Kind.OVERLOADED,
                    false,
                    address + ": more than " + maxCalls + " requests are waiting for their answers");
        }
        return null;
    }

    /** Opens a connection for requests in frames, unless there is one, or one has just failed. */
    private synchronized void openFrames(String address, SocketAddress remote) {
        framed.values().removeIf(OutgoingCallStream::isOver);
        boolean wanted = !framed.containsKey(address) && framed.size() < MOST_CONNECTIONS;
        if (wanted && !closed && dialer.opensFrames()) {
            OutgoingCallStream fresh =
                    new OutgoingCallStream(threads, dialer, address, remote, maxRequestBytes + Batch.OVERHEAD_BYTES);
            framed.put(address, fresh);
            fresh.begin();
        }
    }

    /** Tells whether requests to an address leave in frames. */
    public boolean usesFrames(String address) {
        OutgoingCallStream known = framed.get(address);
        return known != null && known.isOpen();
    }

    /** Breaks off the requests in frames; no further one leaves in any. */
    public synchronized void endFrames() {
        closed = true;
        framed.values().forEach(OutgoingCallStream::end);
    }

    /** What turns an answer's bytes into a value. */
    public interface Decoder<T> {
        T decode(byte[] bytes) throws CodecException;
    }

    public <T> CompletableFuture<T> unary(
            String address, GrpcMethods.Method method, Payload request, Duration timeout, Decoder<T> decoder) {
        ManagedChannel channel = dialer.channel(address);
        CallException refusal = admit(address, request.size());
        if (refusal != null) {
            return CompletableFuture.failedFuture(refusal);
        }
        Sent sent = new Sent();
        Deadline deadline = Deadline.after(Math.max(1, timeout.toNanos()), TimeUnit.NANOSECONDS);
        ClientCall<Payload, byte[]> call = channel.newCall(
                method.client, CallOptions.DEFAULT.withDeadline(deadline).withStreamTracerFactory(sent));
        Exchange<T> exchange = new Exchange<>(address, channel, call, sent, deadline, decoder);
        call.start(exchange, new Metadata());
        // One more than there may be, so that a second answer is seen as an error.
        call.request(2);
        call.sendMessage(request);
        call.halfClose();
        return exchange.future;
    }

    private static CallException refused(String address, String text) {
        return new CallException(CallException.Kind.REFUSED, false, address + ": " + text);
    }

    /** Sees whether a request was handed to a connection. */
    private static final class Sent extends ClientStreamTracer.Factory {
        private volatile boolean sent;

        @Override
        public ClientStreamTracer newClientStreamTracer(ClientStreamTracer.StreamInfo info, Metadata headers) {
            return new ClientStreamTracer() {
                @Override
                public void outboundMessage(int sequence) {
                    sent = true;
                }
            };
        }
    }

    /** One request and, in the end, its answer. */
    private final class Exchange<T> extends ClientCall.Listener<byte[]> {
        final CompletableFuture<T> future = new CompletableFuture<>() {
            @Override
            public boolean cancel(boolean mayInterruptIfRunning) {
                boolean cancelled = super.cancel(mayInterruptIfRunning);
                if (cancelled) {
                    call.cancel("the caller lost interest", null);
                }
                return cancelled;
            }
        };
        private final String address;
        private final ManagedChannel channel;
        private final ClientCall<Payload, byte[]> call;
        private final Sent sent;
        private final Deadline deadline;
        private final Decoder<T> decoder;
        private byte @Nullable [] answer;

        Exchange(
                String address,
                ManagedChannel channel,
                ClientCall<Payload, byte[]> call,
                Sent sent,
                Deadline deadline,
                Decoder<T> decoder) {
            this.address = address;
            this.channel = channel;
            this.call = call;
            this.sent = sent;
            this.deadline = deadline;
            this.decoder = decoder;
        }

        @Override
        public void onMessage(byte[] bytes) {
            answer = bytes;
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            calls.decrementAndGet();
            CallException failure = status.isOk()
                    ? null
                    : Statuses.toException(status, trailers.containsKey(RequestDispatcher.REFUSED), sent.sent, address);
            SocketAddress remote = call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
            if (status.getCode() == Status.Code.UNAVAILABLE || (failure != null && failure.isOtherCluster())) {
                // The next call looks the name up again.
                dialer.discard(address, channel);
            } else if (trailers.containsKey(RequestDispatcher.FRAMES) && remote != null) {
                threads.control.execute(() -> openFrames(address, remote));
            }
            if (failure != null) {
                future.completeExceptionally(failure);
                return;
            }
            // gRPC no longer watches the deadline, and the threads for answers may all be blocked.
            Future<?> timer = threads.atDeadline(deadline.timeRemaining(TimeUnit.NANOSECONDS), this::expire);
            threads.answers.execute(() -> {
                timer.cancel(false);
                complete();
            });
        }

        private void expire() {
            future.completeExceptionally(Statuses.toException(Status.DEADLINE_EXCEEDED, false, true, address));
        }

        private void complete() {
            try {
                if (answer == null) {
                    throw new CodecException("answer", 0, "there is none");
                }
                future.complete(decoder.decode(answer));
            } catch (CodecException e) {
                // It was done, but what came of it is not readable.
                future.completeExceptionally(new CallException(
                        CallException.Kind.UNREACHABLE, true, address + ": the answer is damaged: " + e.getMessage()));
            }
        }
    }
}
