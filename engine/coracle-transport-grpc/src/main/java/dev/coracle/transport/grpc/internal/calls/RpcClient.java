package dev.coracle.transport.grpc.internal.calls;

import dev.coracle.codec.CodecException;
import dev.coracle.raft.Bytes;
import dev.coracle.transport.grpc.CallException;
import dev.coracle.transport.grpc.internal.bundles.OutgoingCalls;
import dev.coracle.transport.grpc.internal.dial.Dialer;
import dev.coracle.transport.grpc.internal.dial.DnsChangeDetector;
import dev.coracle.transport.grpc.internal.port.GroupRequestQuota;
import dev.coracle.transport.grpc.internal.support.NetworkThreads;
import dev.coracle.transport.grpc.internal.wire.Batch;
import dev.coracle.transport.grpc.internal.wire.CallPart;
import dev.coracle.transport.grpc.internal.wire.CallRequest;
import dev.coracle.transport.grpc.internal.wire.GrpcMethods;
import dev.coracle.transport.grpc.internal.wire.LazilySerializedPayload;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Sends requests to other nodes. It uses Coracle's own framed protocol if the node has announced support for it, and
 * unary gRPC calls otherwise. Thread-safe.
 */
public final class RpcClient {

    public static final int MAX_CONNECTIONS = 256;

    /**
     * The payload of a probe, which is a call that only tests whether the node has read all earlier calls. The payload
     * is deliberately not a valid {@link CallRequest}, so that nodes of every version reject it immediately without
     * calling a handler.
     */
    private static final byte[] PROBE = {-1};

    private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(10);

    private final Dialer dialer;
    private final NetworkThreads threads;

    private final String clusterKind;
    private final int maxRequestBytes;
    private final int maxCalls;
    private final AtomicInteger pendingCalls = new AtomicInteger();

    /** Decrements the count of pending requests. Runs once for each request that {@link #admit} has counted. */
    private final Runnable release = pendingCalls::decrementAndGet;

    /** The connections to the nodes that support Coracle's framed protocol, by address. */
    private final Map<String, OutgoingCallStream> streams = new ConcurrentHashMap<>();

    private final UnaryCallSender unaryCalls;
    private final UnaryCallLimiter windows;

    private boolean closed;

    public RpcClient(NetworkThreads threads, Dialer dialer, String clusterKind, int maxFrameBytes, int maxCalls) {
        this.dialer = dialer;
        this.threads = threads;
        this.clusterKind = clusterKind;
        this.maxRequestBytes = maxFrameBytes - Batch.OVERHEAD_BYTES;
        this.maxCalls = maxCalls;
        unaryCalls = new UnaryCallSender(
                threads, dialer, new DnsChangeDetector(threads.timer, dialer, this::hasStream), this::openFrames);
        windows = new UnaryCallLimiter(threads::atDeadline, threads.control, threads.replies, this::probe, release);
        dialer.onForget(this::forget);
    }

    private boolean hasStream(String address) {
        OutgoingCallStream stream = streams.get(address);
        return stream != null && !stream.isReplaceable();
    }

    private void forget(String address) {
        windows.forget(address);
        OutgoingCallStream stream = streams.get(address);
        if (stream != null) {
            stream.retire();
        }
    }

    /**
     * Sends a {@link CallRequest}. The future completes within the timeout, and reports any failure as a
     * {@link CallException}.
     *
     * @param from the ID of the calling member, or 0 if there is none
     * @param inBundle whether the request may wait briefly, so that it can be sent in one batch with others
     */
    public CompletableFuture<byte[]> call(
            long from, long clusterId, String address, int kind, byte[] request, Duration timeout, boolean inBundle) {
        if (kind < 0) {
            throw new IllegalArgumentException("kind " + kind + " must not be negative");
        }
        CallRequest call = new CallRequest(clusterId, from, kind, Bytes.of(request), clusterKind);
        CallException refusal = admit(
                address,
                isSmall(call)
                        ? request.length
                        : LazilySerializedPayload.of(CallRequest.CODEC, call).size());
        if (refusal != null) {
            return CompletableFuture.failedFuture(refusal);
        }
        CompletableFuture<byte[]> framed = maybeCallInFrame(address, call, timeout, inBundle);
        if (framed != null) {
            return framed;
        }
        return windows.call(address, timeout, new UnaryCallLimiter.Request() {
            @Override
            public @Nullable CompletableFuture<byte[]> maybeSendInFrame() {
                return maybeCallInFrame(address, call, timeout, inBundle);
            }

            @Override
            public CompletableFuture<byte[]> sendUnary() {
                return unaryCalls.call(
                        address,
                        GrpcMethods.CALL,
                        LazilySerializedPayload.of(CallRequest.CODEC, call),
                        timeout,
                        bytes -> bytes,
                        release);
            }
        });
    }

    /**
     * Checks whether a request is small enough for the shared non-gRPC connection, where a large request would delay
     * the others.
     */
    private boolean isSmall(CallRequest call) {
        return call.payload().array().length <= CallPart.FRAME_BYTES / 2
                && OutgoingCalls.maxBytes(call) <= maxRequestBytes;
    }

    private @Nullable CompletableFuture<byte[]> maybeCallInFrame(
            String address, CallRequest call, Duration timeout, boolean inBundle) {
        OutgoingCallStream frames = streams.get(address);
        return frames != null && frames.isOpen() && isSmall(call) ? frames.call(call, timeout, inBundle) : null;
    }

    private CompletableFuture<?> probe(String address) {
        return unaryCalls.call(
                address, GrpcMethods.CALL, LazilySerializedPayload.of(PROBE), PROBE_TIMEOUT, bytes -> bytes, () -> {});
    }

    /**
     * Runs {@code call}, which makes a {@link #call} on behalf of one Raft group on a host. Fails as overloaded instead
     * if that group has used up its share of the limit on pending requests.
     */
    public CompletableFuture<byte[]> withinShare(
            GroupRequestQuota share, String address, Supplier<CompletableFuture<byte[]>> call) {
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

    /**
     * Checks a new request against the limits on request size and pending requests. If the request is allowed, counts
     * it as pending and returns null. Otherwise returns the exception with which it must fail.
     */
    private @Nullable CallException admit(String address, int bytes) {
        if (bytes > maxRequestBytes) {
            return new CallException(
                    CallException.Kind.REFUSED,
                    false,
                    address + ": a request of " + bytes + " bytes is more than the limit of " + maxRequestBytes);
        }
        // Also limit the queue of undelivered responses. If callbacks block, responses stay in that queue after their
        // requests have timed out and are no longer counted as pending.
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

    /**
     * Opens a connection to the address for requests in Coracle's own framed protocol, unless such a connection exists
     * or an attempt to open one failed recently.
     */
    private synchronized void openFrames(String address, SocketAddress remote) {
        streams.values().removeIf(OutgoingCallStream::isReplaceable);
        boolean wanted = !streams.containsKey(address) && streams.size() < MAX_CONNECTIONS;
        if (wanted && !closed && dialer.supportsFrames()) {
            OutgoingCallStream stream = new OutgoingCallStream(
                    threads, dialer, address, remote, maxRequestBytes + Batch.OVERHEAD_BYTES, release);
            streams.put(address, stream);
            stream.begin();
        }
    }

    public void completeBundlesInline() {
        threads.completesBundlesInline = true;
    }

    /** Returns whether requests to an address use Coracle's own framed protocol instead of gRPC. */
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
            String address,
            GrpcMethods.Method method,
            LazilySerializedPayload request,
            Duration timeout,
            Decoder<T> decoder) {
        CallException refusal = admit(address, request.size());
        return refusal == null
                ? unaryCalls.call(address, method, request, timeout, decoder, release)
                : CompletableFuture.failedFuture(refusal);
    }
}
