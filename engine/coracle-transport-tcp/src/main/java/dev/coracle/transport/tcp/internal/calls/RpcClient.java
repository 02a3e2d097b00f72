package dev.coracle.transport.tcp.internal.calls;

import dev.coracle.node.transport.HostPort;
import dev.coracle.raft.Bytes;
import dev.coracle.transport.tcp.CallException;
import dev.coracle.transport.tcp.internal.dial.Dialer;
import dev.coracle.transport.tcp.internal.dial.DnsChangeDetector;
import dev.coracle.transport.tcp.internal.port.GroupRequestQuota;
import dev.coracle.transport.tcp.internal.support.NetworkThreads;
import dev.coracle.transport.tcp.internal.wire.Batch;
import dev.coracle.transport.tcp.internal.wire.CallPart;
import dev.coracle.transport.tcp.internal.wire.CallRequest;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.Iterator;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Sends requests to other nodes over frame connections, and through gRPC, if it is available, to nodes that turn
 * out to accept no frames. Thread-safe.
 */
public final class RpcClient implements OutgoingCallStream.Owner {
    /** The maximum number of addresses to which connections are kept. */
    public static final int MAX_CONNECTIONS = 256;

    private static final String CLOSED = "the client was closed";

    private final Dialer dialer;
    private final NetworkThreads threads;

    private final String clusterKind;
    private final int maxRequestBytes;
    private final int maxCalls;
    private final AtomicInteger pendingCalls = new AtomicInteger();

    /** Decrements the count of pending requests. Runs once for each request that {@link #admit} has counted. */
    private final Runnable release = pendingCalls::decrementAndGet;

    // The connections by address. Large requests have their own, because they would delay the others.
    private final Map<String, OutgoingCallStream> smallStreams = new ConcurrentHashMap<>();
    private final Map<String, OutgoingCallStream> largeStreams = new ConcurrentHashMap<>();

    private final DnsChangeDetector names;
    private volatile @Nullable UnaryCaller unaryCalls;

    private volatile boolean onlyGrpc;
    private boolean closed;

    public RpcClient(NetworkThreads threads, Dialer dialer, String clusterKind, int maxFrameBytes, int maxCalls) {
        this.dialer = dialer;
        this.threads = threads;
        this.clusterKind = clusterKind;
        this.maxRequestBytes = maxFrameBytes - Batch.OVERHEAD_BYTES;
        this.maxCalls = maxCalls;
        names = new DnsChangeDetector(
                threads.timer, dialer, address -> streamsTo(address).anyMatch(stream -> !stream.isRetired()));

        dialer.onForget(address -> streamsTo(address).forEach(OutgoingCallStream::retire));
    }

    private Stream<OutgoingCallStream> streamsTo(String address) {
        return Stream.of(smallStreams, largeStreams).flatMap(streams -> Stream.ofNullable(streams.get(address)));
    }

    /** Returns whether a part of a response has arrived from the address within the given time. */
    public boolean isReceiving(String address, long withinNanos) {
        return streamsTo(address).anyMatch(stream -> stream.isReceiving(withinNanos));
    }

    /**
     * Lets this client use gRPC. Must be called before the first request.
     *
     * @param always whether to use it for all requests, as a member in raftify's dialect does
     */
    public void useGrpc(UnaryCaller caller, boolean always) {
        unaryCalls = caller;
        onlyGrpc = always;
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
        UnaryCaller unary = unaryCalls;
        if (unary != null && (onlyGrpc || unary.isRequiredFor(address))) {
            CallException refusal = admit(address, request.length);
            return refusal == null
                    ? unary.call(address, call, timeout, release)
                    : CompletableFuture.failedFuture(refusal);
        }
        boolean small = request.length <= CallPart.FRAME_BYTES / 2;
        Map<String, OutgoingCallStream> streams = small ? smallStreams : largeStreams;
        OutgoingCallStream stream = streams.get(address);
        if (stream == null) {
            HostPort.parse(address, "address");
        }
        CallException refusal = admit(address, request.length);
        if (refusal != null) {
            return CompletableFuture.failedFuture(refusal);
        }
        while (true) {
            CompletableFuture<byte[]> response = stream == null ? null : stream.call(call, timeout, inBundle && small);
            if (response != null) {
                return response;
            }
            stream = open(streams, address, small);
            if (stream == null) {
                release.run();
                return CompletableFuture.failedFuture(
                        new CallException(CallException.Kind.UNREACHABLE, false, address + ": " + CLOSED));
            }
        }
    }

    /** Returns the stream to an address, and replaces it first if it is retired. Returns null after closing. */
    private synchronized @Nullable OutgoingCallStream open(
            Map<String, OutgoingCallStream> streams, String address, boolean small) {
        OutgoingCallStream stream = streams.get(address);
        if (closed || (stream != null && !stream.isRetired())) {
            return closed ? null : stream;
        }
        streams.values().removeIf(OutgoingCallStream::isObsolete);
        if (streams.size() >= MAX_CONNECTIONS) {
            Iterator<OutgoingCallStream> any = streams.values().iterator();
            any.next().retire();
            any.remove();
        }
        stream = new OutgoingCallStream(
                threads,
                dialer,
                address,
                maxRequestBytes + Batch.OVERHEAD_BYTES,
                this,
                stream,
                small ? null : () -> smallStreams.get(address));
        streams.put(address, stream);
        return stream;
    }

    @Override
    public void onCallEnded() {
        release.run();
    }

    @Override
    public void onOpened(String address, @Nullable SocketAddress remote) {
        names.onReached(address, remote);
    }

    @Override
    public @Nullable UnaryCaller fallback() {
        return unaryCalls;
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
     * it as pending until {@link #onCallEnded}, and returns null. Otherwise returns the exception with which it must
     * fail.
     */
    public @Nullable CallException admit(String address, int bytes) {
        CallException unlinked = threads.linkageFailure(false);
        if (unlinked != null) {
            return unlinked;
        }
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

    public void completeBundlesInline(int maxBytes) {
        threads.maxInlineResponseBytes = maxBytes;
    }

    /** Cancels all call streams and their pending requests, and opens no new ones. */
    public void close(long timeoutMillis) {
        synchronized (this) {
            closed = true;
        }
        smallStreams.values().forEach(stream -> stream.end(CLOSED));
        largeStreams.values().forEach(stream -> stream.end(CLOSED));
        UnaryCaller unary = unaryCalls;
        if (unary != null) {
            unary.close(timeoutMillis);
        }
    }
}
