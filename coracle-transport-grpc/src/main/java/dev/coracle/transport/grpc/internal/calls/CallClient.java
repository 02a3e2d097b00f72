package dev.coracle.transport.grpc.internal.calls;

import dev.coracle.codec.CodecException;
import dev.coracle.raft.Bytes;
import dev.coracle.transport.grpc.CallException;
import dev.coracle.transport.grpc.internal.bundles.OutgoingCalls;
import dev.coracle.transport.grpc.internal.dial.Dialer;
import dev.coracle.transport.grpc.internal.dial.NameWatch;
import dev.coracle.transport.grpc.internal.port.RequestShare;
import dev.coracle.transport.grpc.internal.support.CallerThreads;
import dev.coracle.transport.grpc.internal.support.Libraries;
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
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Sends requests: in frames to nodes that offer them, otherwise as unary gRPC calls. Thread-safe. */
public final class CallClient {

    public static final int MAX_CONNECTIONS = 256;

    private final Dialer dialer;
    private final NetworkThreads threads;

    private final String clusterKind;
    private final int maxRequestBytes;
    private final int maxCalls;
    private final AtomicInteger pendingCalls = new AtomicInteger();

    /** The call streams by address, for nodes that accept requests in frames. */
    private final Map<String, OutgoingCallStream> streams = new ConcurrentHashMap<>();

    private final NameWatch names;

    private boolean closed;

    public CallClient(NetworkThreads threads, Dialer dialer, String clusterKind, int maxFrameBytes, int maxCalls) {
        this.dialer = dialer;
        this.threads = threads;
        this.clusterKind = clusterKind;
        this.maxRequestBytes = maxFrameBytes - Batch.OVERHEAD_BYTES;
        this.maxCalls = maxCalls;
        names = new NameWatch(threads.timer, dialer, this::hasStream);
        dialer.onForget(this::retireStream);
    }

    private boolean hasStream(String address) {
        OutgoingCallStream stream = streams.get(address);
        return stream != null && !stream.isReplaceable();
    }

    private void retireStream(String address) {
        OutgoingCallStream stream = streams.get(address);
        if (stream != null) {
            stream.retire();
        }
    }

    /**
     * Sends a {@link CallRequest}. The future fails with a {@link CallException}, at the timeout at the latest.
     *
     * @param from the id of the member that asks, or 0 for none
     * @param inBundle whether the request may wait briefly to share a bundle with others
     */
    public CompletableFuture<byte[]> call(
            long from, long clusterId, String address, int kind, byte[] request, Duration timeout, boolean inBundle) {
        if (kind < 0) {
            throw new IllegalArgumentException("kind " + kind + " must not be negative");
        }
        CallRequest call = new CallRequest(clusterId, from, kind, Bytes.of(request), clusterKind);
        OutgoingCallStream frames = streams.get(address);
        // A large request would delay the others on the shared connection.
        boolean small = request.length <= CallPart.FRAME_BYTES / 2 && OutgoingCalls.maxBytes(call) <= maxRequestBytes;
        if (frames != null && frames.isOpen() && small) {
            CallException refusal = admit(address, request.length);
            CompletableFuture<byte[]> future =
                    refusal == null ? frames.call(call, timeout, inBundle) : CompletableFuture.failedFuture(refusal);
            if (future != null) {
                return future;
            }
        }
        return unary(address, GrpcMethods.CALL, Payload.of(CallRequest.CODEC, call), timeout, bytes -> bytes);
    }

    /** Makes a {@link #call} for one of the groups of a host, which must leave room for the requests of the others. */
    public CompletableFuture<byte[]> withinShare(
            RequestShare share, String address, Supplier<CompletableFuture<byte[]>> call) {
        if (!share.maybeTake(0, (long) maxCalls - pendingCalls.get(), maxCalls, 0, 0)) {
            return CompletableFuture.failedFuture(new CallException(
                    CallException.Kind.OVERLOADED,
                    false,
                    address + ": this group has used up its share of " + maxCalls + " pending requests"));
        }
        CompletableFuture<byte[]> future;
        try {
            future = call.get();
        } catch (RuntimeException | Error e) {
            share.release(0);
            throw e;
        }
        CompletableFuture<byte[]> unused = future.whenComplete((reply, failure) -> share.release(0));
        return future;
    }

    /** Counts a request as pending and returns null, or returns the reason for refusing it. */
    private @Nullable CallException admit(String address, int bytes) {
        if (bytes > maxRequestBytes) {
            return refused(address, "a request of " + bytes + " bytes is more than the limit of " + maxRequestBytes);
        }
        // If callbacks block, replies stay queued even after their requests have timed out.
        if (pendingCalls.incrementAndGet() > maxCalls
                || threads.replies.getQueue().size() > maxCalls) {
            pendingCalls.decrementAndGet();
            return new CallException(
                    CallException.Kind.OVERLOADED,
                    false,
                    address + ": more than " + maxCalls + " requests are pending");
        }
        return null;
    }

    /** Opens a call stream, unless one exists or one failed recently. */
    private synchronized void openFrames(String address, SocketAddress remote) {
        streams.values().removeIf(OutgoingCallStream::isReplaceable);
        boolean wanted = !streams.containsKey(address) && streams.size() < MAX_CONNECTIONS;
        if (wanted && !closed && dialer.supportsFrames()) {
            OutgoingCallStream stream = new OutgoingCallStream(
                    threads,
                    dialer,
                    address,
                    remote,
                    maxRequestBytes + Batch.OVERHEAD_BYTES,
                    pendingCalls::decrementAndGet);
            streams.put(address, stream);
            stream.begin();
        }
    }

    public void completeBundlesInline() {
        threads.completesBundlesInline = true;
    }

    /** Whether requests to an address are sent in frames. */
    public boolean usesFrames(String address) {
        OutgoingCallStream stream = streams.get(address);
        return stream != null && stream.isOpen();
    }

    /** Cancels all call streams and their pending requests, and opens no new ones. */
    public synchronized void closeStreams() {
        closed = true;
        streams.values().forEach(OutgoingCallStream::end);
    }

    /** Decodes the bytes of a reply. */
    public interface Decoder<T> {
        T decode(byte[] bytes) throws CodecException;
    }

    public <T> CompletableFuture<T> unary(
            String address, GrpcMethods.Method method, Payload request, Duration timeout, Decoder<T> decoder) {
        if (threads.linkageFailure() != null) {
            return CompletableFuture.failedFuture(linkageFailure(false));
        }
        SendTracer sent = new SendTracer();
        try {
            return CallerThreads.call(() -> start(address, method, request, timeout, decoder, sent));
        } catch (LinkageError e) {
            threads.checkLinkage(e);
            return CompletableFuture.failedFuture(linkageFailure(sent.sent));
        }
    }

    private <T> CompletableFuture<T> start(
            String address,
            GrpcMethods.Method method,
            Payload request,
            Duration timeout,
            Decoder<T> decoder,
            SendTracer sent) {
        ManagedChannel channel = dialer.channel(address);
        CallException refusal = admit(address, request.size());
        if (refusal != null) {
            return CompletableFuture.failedFuture(refusal);
        }
        Deadline deadline = Deadline.after(Math.max(1, timeout.toNanos()), TimeUnit.NANOSECONDS);
        ClientCall<Payload, byte[]> call = channel.newCall(
                method.client, CallOptions.DEFAULT.withDeadline(deadline).withStreamTracerFactory(sent));
        PendingCall<T> pending = new PendingCall<>(address, channel, call, sent, deadline, decoder);
        call.start(pending, new Metadata());
        // Ask for two messages, so that a second reply is detected as an error.
        call.request(2);
        call.sendMessage(request);
        call.halfClose();
        return pending.future;
    }

    private CallException linkageFailure(boolean sent) {
        IllegalStateException explained = Objects.requireNonNull(threads.linkageFailure());
        CallException failure = new CallException(
                sent ? CallException.Kind.UNREACHABLE : CallException.Kind.REFUSED,
                sent,
                String.valueOf(explained.getMessage()));
        failure.initCause(explained.getCause());
        return failure;
    }

    private static CallException refused(String address, String text) {
        return new CallException(CallException.Kind.REFUSED, false, address + ": " + text);
    }

    /** Records whether a request was written to a connection. */
    private static final class SendTracer extends ClientStreamTracer.Factory {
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

    /** A unary gRPC call that waits for its reply. */
    private final class PendingCall<T> extends ClientCall.Listener<byte[]> {
        final CompletableFuture<T> future = new CompletableFuture<>() {
            @Override
            public boolean cancel(boolean mayInterruptIfRunning) {
                boolean cancelled = super.cancel(mayInterruptIfRunning);
                if (cancelled) {
                    CallerThreads.run(() -> call.cancel("cancelled by the caller", null));
                }
                return cancelled;
            }
        };
        private final String address;
        private final ManagedChannel channel;
        private final ClientCall<Payload, byte[]> call;
        private final SendTracer sent;
        private final Deadline deadline;
        private final Decoder<T> decoder;
        private byte @Nullable [] reply;

        PendingCall(
                String address,
                ManagedChannel channel,
                ClientCall<Payload, byte[]> call,
                SendTracer sent,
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
            reply = bytes;
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            pendingCalls.decrementAndGet();
            CallException failure = status.isOk() ? null : failure(status, trailers);
            SocketAddress remote = call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
            if (status.getCode() == Status.Code.UNAVAILABLE || (failure != null && failure.isOtherCluster())) {
                // The next call resolves the host name again.
                dialer.discard(address, channel);
            } else if (trailers.containsKey(RequestDispatcher.FRAMES) && remote != null) {
                threads.control.execute(() -> openFrames(address, remote));
            }
            if (remote != null) {
                names.onReached(address, remote);
            }
            if (failure != null) {
                future.completeExceptionally(failure);
                return;
            }
            // gRPC no longer enforces the deadline, and all reply threads may be blocked.
            Future<?> timer = threads.atDeadline(deadline.timeRemaining(TimeUnit.NANOSECONDS), this::expire);
            threads.replies.execute(() -> {
                timer.cancel(false);
                complete();
            });
        }

        private CallException failure(Status status, Metadata trailers) {
            return Libraries.linkageErrorIn(status.getCause()) != null
                    ? linkageFailure(sent.sent)
                    : Statuses.toException(status, trailers.containsKey(RequestDispatcher.REFUSED), sent.sent, address);
        }

        private void expire() {
            future.completeExceptionally(Statuses.toException(Status.DEADLINE_EXCEEDED, false, true, address));
        }

        private void complete() {
            try {
                if (reply == null) {
                    throw new CodecException("reply", 0, "the reply is missing");
                }
                future.complete(decoder.decode(reply));
            } catch (CodecException e) {
                // The request was executed, but its result cannot be decoded.
                future.completeExceptionally(new CallException(
                        CallException.Kind.UNREACHABLE, true, address + ": the reply is malformed: " + e.getMessage()));
            }
        }
    }
}
