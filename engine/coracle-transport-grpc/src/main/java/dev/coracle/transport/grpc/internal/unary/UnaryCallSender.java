package dev.coracle.transport.grpc.internal.unary;

import dev.coracle.codec.CodecException;
import dev.coracle.transport.tcp.CallException;
import dev.coracle.transport.tcp.internal.calls.RpcClient;
import dev.coracle.transport.tcp.internal.support.ClassLoaderLeakGuard;
import dev.coracle.transport.tcp.internal.support.LinkageErrors;
import dev.coracle.transport.tcp.internal.support.NetworkThreads;
import dev.coracle.transport.tcp.internal.wire.CallFailures;
import dev.coracle.transport.tcp.internal.wire.LazilySerializedPayload;
import dev.coracle.transport.tcp.internal.wire.StatusCode;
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
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Makes unary gRPC calls. It also acts on what a call reveals, for example that its connection failed or that the node
 * supports only gRPC. Thread-safe.
 */
public final class UnaryCallSender {
    private final NetworkThreads threads;
    private final GrpcChannels channels;
    private final RpcClient client;

    /** The addresses whose latest response did not offer frames, which only happens in raftify's dialect. */
    private final Set<String> withoutFrames = ConcurrentHashMap.newKeySet();

    /** Decodes the bytes of a reply. */
    public interface Decoder<T> {
        T decode(byte[] bytes) throws CodecException;
    }

    public UnaryCallSender(NetworkThreads threads, GrpcChannels channels, RpcClient client) {
        this.threads = threads;
        this.channels = channels;
        this.client = client;
    }

    /** Starts a call within the client's limits on the size and number of requests. */
    public <T> CompletableFuture<T> call(
            String address,
            GrpcMethods.Method method,
            LazilySerializedPayload request,
            Duration timeout,
            Decoder<T> decoder) {
        CallException refusal = client.admit(address, request.size());
        return refusal == null
                ? call(address, method, request, timeout, decoder, client::onCallEnded)
                : CompletableFuture.failedFuture(refusal);
    }

    public boolean isRequiredFor(String address) {
        return withoutFrames.contains(address);
    }

    /**
     * Starts a call. The future may be cancelled.
     *
     * @param onEnd runs once, before the future gets the call's outcome
     * @throws IllegalArgumentException if the address is not {@code host:port}
     */
    public <T> CompletableFuture<T> call(
            String address,
            GrpcMethods.Method method,
            LazilySerializedPayload request,
            Duration timeout,
            Decoder<T> decoder,
            Runnable onEnd) {

        SendTracer sent = new SendTracer();
        try {
            return ClassLoaderLeakGuard.call(() -> start(address, method, request, timeout, decoder, onEnd, sent));
        } catch (LinkageError e) {
            threads.checkLinkage(e);
            return CompletableFuture.failedFuture(linkageFailure(sent.sent));
        }
    }

    private <T> CompletableFuture<T> start(
            String address,
            GrpcMethods.Method method,
            LazilySerializedPayload request,
            Duration timeout,
            Decoder<T> decoder,
            Runnable onEnd,
            SendTracer sent) {
        ManagedChannel channel;
        try {
            channel = channels.channel(address);
        } catch (RuntimeException | Error e) {
            onEnd.run();
            throw e;
        }
        Deadline deadline = Deadline.after(Math.max(1, timeout.toNanos()), TimeUnit.NANOSECONDS);
        ClientCall<LazilySerializedPayload, byte[]> call = channel.newCall(
                method.client, CallOptions.DEFAULT.withDeadline(deadline).withStreamTracerFactory(sent));
        PendingCall<T> pending = new PendingCall<>(address, channel, call, sent, deadline, decoder, onEnd);
        call.start(pending, new Metadata());
        // Ask for two messages, so that a second reply is detected as an error.
        call.request(2);
        call.sendMessage(request);
        call.halfClose();
        return pending.future;
    }

    private CallException linkageFailure(boolean sent) {
        return Objects.requireNonNull(threads.linkageFailure(sent));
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
                    ClassLoaderLeakGuard.run(() -> call.cancel("cancelled by the caller", null));
                }
                return cancelled;
            }
        };
        private final String address;
        private final ManagedChannel channel;
        private final ClientCall<LazilySerializedPayload, byte[]> call;
        private final SendTracer sent;
        private final Deadline deadline;
        private final Decoder<T> decoder;
        private final Runnable onEnd;
        private byte @Nullable [] reply;

        PendingCall(
                String address,
                ManagedChannel channel,
                ClientCall<LazilySerializedPayload, byte[]> call,
                SendTracer sent,
                Deadline deadline,
                Decoder<T> decoder,
                Runnable onEnd) {
            this.address = address;
            this.channel = channel;
            this.call = call;
            this.sent = sent;
            this.deadline = deadline;
            this.decoder = decoder;
            this.onEnd = onEnd;
        }

        @Override
        public void onMessage(byte[] bytes) {
            reply = bytes;
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            onEnd.run();
            CallException failure = status.isOk() ? null : failure(status, trailers);
            SocketAddress remote = call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
            if (GrpcStatuses.isChannelFailure(status) || (failure != null && failure.isOtherCluster())) {
                // Discard the channel, so that the next call resolves the host name again.
                channels.discard(address, channel);
                withoutFrames.remove(address);
            } else if (trailers.containsKey(UnaryMethods.FRAMES)) {
                withoutFrames.remove(address);
            } else if ((status.isOk() || status.getCode() == Status.Code.UNIMPLEMENTED)
                    && withoutFrames.size() < RpcClient.MAX_CONNECTIONS) {
                withoutFrames.add(address);
            }
            client.onOpened(address, remote);
            if (failure != null) {
                future.completeExceptionally(failure);
                return;
            }
            // Enforce the deadline with a separate timer. gRPC stops enforcing it once the response has arrived, but
            // delivery can still be delayed if all reply threads are blocked.
            Future<?> timer = threads.atDeadline(deadline.timeRemaining(TimeUnit.NANOSECONDS), this::expire);
            threads.replies.execute(() -> {
                timer.cancel(false);
                complete();
            });
        }

        private CallException failure(Status status, Metadata trailers) {
            return LinkageErrors.in(status.getCause()) != null
                    ? linkageFailure(sent.sent)
                    : CallFailures.toException(
                            GrpcStatuses.fromGrpc(status),
                            trailers.containsKey(UnaryMethods.REFUSED),
                            sent.sent,
                            address);
        }

        private void expire() {
            future.completeExceptionally(
                    CallFailures.toException(StatusCode.DEADLINE_EXCEEDED.withText(""), false, true, address));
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
