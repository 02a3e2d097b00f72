package dev.coracle.transport.grpc.internal.calls;

import dev.coracle.codec.CodecException;
import dev.coracle.transport.grpc.CallException;
import dev.coracle.transport.grpc.internal.dial.Dialer;
import dev.coracle.transport.grpc.internal.dial.DnsChangeDetector;
import dev.coracle.transport.grpc.internal.support.ClassLoaderLeakGuard;
import dev.coracle.transport.grpc.internal.support.LibraryCompatibilityCheck;
import dev.coracle.transport.grpc.internal.support.NetworkThreads;
import dev.coracle.transport.grpc.internal.wire.GrpcMethods;
import dev.coracle.transport.grpc.internal.wire.GrpcStatusTranslator;
import dev.coracle.transport.grpc.internal.wire.LazilySerializedPayload;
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
final class UnaryCallSender {
    private final NetworkThreads threads;
    private final Dialer dialer;
    private final DnsChangeDetector names;

    /** The addresses whose latest response did not offer frames, which only happens in raftify's dialect. */
    private final Set<String> withoutFrames = ConcurrentHashMap.newKeySet();

    UnaryCallSender(NetworkThreads threads, Dialer dialer, DnsChangeDetector names) {
        this.threads = threads;
        this.dialer = dialer;
        this.names = names;
    }

    boolean isRequiredFor(String address) {
        return withoutFrames.contains(address);
    }

    /**
     * Starts a call. The future may be cancelled.
     *
     * @param onEnd runs once, before the future gets the call's outcome
     * @throws IllegalArgumentException if the address is not {@code host:port}
     */
    <T> CompletableFuture<T> call(
            String address,
            GrpcMethods.Method method,
            LazilySerializedPayload request,
            Duration timeout,
            RpcClient.Decoder<T> decoder,
            Runnable onEnd) {
        if (threads.linkageFailure() != null) {
            onEnd.run();
            return CompletableFuture.failedFuture(linkageFailure(false));
        }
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
            RpcClient.Decoder<T> decoder,
            Runnable onEnd,
            SendTracer sent) {
        ManagedChannel channel;
        try {
            channel = dialer.channel(address);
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
        IllegalStateException explained = Objects.requireNonNull(threads.linkageFailure());
        CallException failure = new CallException(
                sent ? CallException.Kind.UNREACHABLE : CallException.Kind.REFUSED,
                sent,
                String.valueOf(explained.getMessage()));
        failure.initCause(explained.getCause());
        return failure;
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
        private final RpcClient.Decoder<T> decoder;
        private final Runnable onEnd;
        private byte @Nullable [] reply;

        PendingCall(
                String address,
                ManagedChannel channel,
                ClientCall<LazilySerializedPayload, byte[]> call,
                SendTracer sent,
                Deadline deadline,
                RpcClient.Decoder<T> decoder,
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
            if (GrpcStatusTranslator.isChannelFailure(status) || (failure != null && failure.isOtherCluster())) {
                // Discard the channel, so that the next call resolves the host name again.
                dialer.discard(address, channel);
                withoutFrames.remove(address);
            } else if (trailers.containsKey(RequestDispatcher.FRAMES)) {
                withoutFrames.remove(address);
            } else if ((status.isOk() || status.getCode() == Status.Code.UNIMPLEMENTED)
                    && withoutFrames.size() < RpcClient.MAX_CONNECTIONS) {
                withoutFrames.add(address);
            }
            names.onReached(address, remote);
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
            return LibraryCompatibilityCheck.linkageErrorIn(status.getCause()) != null
                    ? linkageFailure(sent.sent)
                    : GrpcStatusTranslator.toException(
                            status, trailers.containsKey(RequestDispatcher.REFUSED), sent.sent, address);
        }

        private void expire() {
            future.completeExceptionally(
                    GrpcStatusTranslator.toException(Status.DEADLINE_EXCEEDED, false, true, address));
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
