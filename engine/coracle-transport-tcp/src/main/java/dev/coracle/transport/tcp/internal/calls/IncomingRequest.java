package dev.coracle.transport.tcp.internal.calls;

import dev.coracle.codec.CodecException;
import dev.coracle.transport.tcp.internal.port.AcceptedConnection;
import dev.coracle.transport.tcp.internal.port.GroupRequestQuota;
import dev.coracle.transport.tcp.internal.port.PendingReplies;
import dev.coracle.transport.tcp.internal.spi.Connection;
import dev.coracle.transport.tcp.internal.support.TransportLogging;
import dev.coracle.transport.tcp.internal.wire.CallPart;
import dev.coracle.transport.tcp.internal.wire.CallStatus;
import dev.coracle.transport.tcp.internal.wire.LazilySerializedPayload;
import dev.coracle.transport.tcp.internal.wire.StatusCode;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicIntegerFieldUpdater;
import java.util.concurrent.atomic.AtomicReferenceFieldUpdater;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A request that arrived in a frame or over gRPC. Enforces the server's limits on pending
 * requests, and completes the request exactly once.
 */
public final class IncomingRequest implements RequestDispatcher.Reply, PendingReplies.Query {
    private static final Logger LOG = LoggerFactory.getLogger(TransportLogging.LOGGER_NAME);

    private static final AtomicIntegerFieldUpdater<IncomingRequest> ENDED =
            AtomicIntegerFieldUpdater.newUpdater(IncomingRequest.class, "ended");

    private static final AtomicReferenceFieldUpdater<IncomingRequest, @Nullable GroupRequestQuota> SHARE =
            AtomicReferenceFieldUpdater.newUpdater(IncomingRequest.class, GroupRequestQuota.class, "share");

    /**
     * The maximum size of a response that is sent without counting against the memory limit for responses. Refusing
     * such a small response would save nothing, because the error would need as much memory.
     */
    private static final int UNCOUNTED_BYTES = 256;

    /** The maximum size of a request that is kept in memory for a retry. Larger requests cannot be retried. */
    private static final int MAX_RETAINED_BYTES = 2 << 10;

    private static final CallStatus TOO_MANY_CLIENTS = StatusCode.RESOURCE_EXHAUSTED.withText(
            "the node cannot accept more client connections: share or close clients, or raise the node's"
                    + " limit of open files and its heap");

    private static final CallStatus NO_MEMORY = StatusCode.RESOURCE_EXHAUSTED.withText(
            "too many bytes of replies are queued for slow connections: send fewer requests"
                    + " concurrently, or raise the node's heap");

    private static final CallStatus SHARE_USED_UP = StatusCode.RESOURCE_EXHAUSTED.withText(
            "this group has used up its share of the host's pending requests: send it fewer requests concurrently");

    /** Limits how much of the server's capacity for pending requests a single Raft group may use. */
    interface Shares {
        /**
         * Tries to reserve capacity for a request. If {@code reserved} is true, the request may use the capacity that
         * is set aside for members.
         */
        boolean maybeTake(GroupRequestQuota share, int bytes, boolean reserved);
    }

    private final RequestDispatcher.Handler handler;
    private final Connection connection;
    private final @Nullable AcceptedConnection caller;
    private final @Nullable CallStatus clientRefusal;
    private final Shares shares;
    private final int maxResponseBytes;
    private final RequestDispatcher.Outcome outcome;

    /** 1 if the request has been completed, and 0 otherwise. */
    private volatile int ended;

    /**
     * The quota of the Raft group that this request is for, or null if none is charged. The request holds
     * {@link #shareBytes} bytes of the quota. The thread that sets this field to null must release those bytes.
     */
    private volatile @Nullable GroupRequestQuota share;

    private int shareBytes;

    // The request's bytes, kept for a retry; null if the request is too large. The field need not be volatile, because
    // it is written before the handler passes the request to another thread.
    private byte @Nullable [] retained;
    private boolean reserved;

    private volatile boolean mayBePostponed;

    /**
     * Creates a request.
     *
     * @param clientRefusal the status with which to refuse the request if it turns out to come from a client rather
     *     than a member, or null if there is capacity for clients too
     */
    IncomingRequest(
            RequestDispatcher.Handler handler,
            Connection connection,
            @Nullable AcceptedConnection caller,
            @Nullable CallStatus clientRefusal,
            Shares shares,
            int maxResponseBytes,
            RequestDispatcher.Outcome outcome) {
        this.handler = handler;
        this.connection = connection;
        this.caller = caller;
        this.clientRefusal = clientRefusal;
        this.shares = shares;
        this.maxResponseBytes = maxResponseBytes;
        this.outcome = outcome;
    }

    public boolean hasEnded() {
        return ended != 0;
    }

    public void handle(byte[] request) {
        retained = request.length <= MAX_RETAINED_BYTES ? request : null;
        try {
            handler.handle(request, connection, this);
        } catch (CodecException e) {
            refused(StatusCode.INVALID_ARGUMENT.withText(e.getMessage()));
        } catch (RuntimeException e) {
            LOG.error("a request from {} failed", connection.remote(), e);
            failed(StatusCode.UNKNOWN.withText("the node failed to process the request: " + e));
        }
    }

    @Override
    public boolean admit(boolean member, boolean essential) {
        reserved = member || essential;
        CallStatus refusal = refusal(member, essential);
        if (refusal != null) {
            refused(refusal);
        }
        return refusal == null;
    }

    @Override
    public boolean admit(GroupRequestQuota newShare, int bytes) {
        // If this is a retry, first release the bytes that the previous attempt took from the group's quota, so that
        // the request is not counted twice.
        releaseShare();
        if (!shares.maybeTake(newShare, bytes, reserved)) {
            refused(SHARE_USED_UP);
            return false;
        }
        shareBytes = bytes;
        share = newShare;
        if (hasEnded()) {
            releaseShare();
        }
        return true;
    }

    private void releaseShare() {
        GroupRequestQuota taken = share == null ? null : SHARE.getAndSet(this, null);
        if (taken != null) {
            taken.release(shareBytes);
        }
    }

    private @Nullable CallStatus refusal(boolean member, boolean essential) {
        if (caller == null) {
            return TOO_MANY_CLIENTS;
        }
        if (member) {
            caller.place().admitMember();
        } else if (!caller.place().admitClient(essential)) {
            return TOO_MANY_CLIENTS;
        }
        if (!essential && caller.replies().isDropping()) {
            return NO_MEMORY;
        }
        return reserved ? null : clientRefusal;
    }

    @Override
    public void done(LazilySerializedPayload response) {
        PendingReplies account = accountFor(response);
        if (account == null) {
            sendUncounted(response);
        } else if (!maybeSend(response, account)) {
            account.dropped(response.size(), reserved);
            // The reply was dropped, but the request has taken effect. Report an unknown outcome rather than a refusal.
            failed(StatusCode.UNKNOWN.withText("the request was handled, but its reply of " + response.size()
                    + " bytes was dropped, because " + NO_MEMORY.text()));
        }
    }

    @Override
    public void doneOrRetry(LazilySerializedPayload response, Duration timeout) {
        PendingReplies account = accountFor(response);
        if (response.size() > maxResponseBytes) {
            // The response is too large to send. The request was read-only, so it is safe to report it as refused. A
            // retry is pointless, because its response would be just as large.
            refused(StatusCode.ABORTED.withText(tooLarge(response) + "; ask for less"));
            return;
        } else if (account == null) {
            sendUncounted(response);
            return;
        }
        mayBePostponed = true;
        if (retained != null && account.maybePostpone(this, response.size(), reserved, timeout)) {
            if (hasEnded()) {
                account.ended(this);
            }
            waits();
        } else if (!maybeSend(response, account)) {
            refuse();
        }
    }

    @Override
    public void waits() {
        outcome.waits();
    }

    /**
     * Returns the tracker of the caller's queued replies, whose memory limit applies to {@code response}. Returns null
     * if the response is exempt from that limit.
     */
    private @Nullable PendingReplies accountFor(LazilySerializedPayload response) {
        boolean counted = response.size() > UNCOUNTED_BYTES && response.size() <= maxResponseBytes;
        return counted && caller != null ? caller.replies() : null;
    }

    private String tooLarge(LazilySerializedPayload response) {
        return "the reply of " + response.size() + " bytes is more than the limit of " + maxResponseBytes;
    }

    private void sendUncounted(LazilySerializedPayload response) {
        if (response.size() > maxResponseBytes) {
            failed(StatusCode.UNKNOWN.withText(tooLarge(response)));
        } else {
            end(CallStatus.OK, response, false, CallPart.NO_RELEASE);
        }
    }

    private boolean maybeSend(LazilySerializedPayload response, PendingReplies account) {
        Runnable release = account.reserve(response.size(), reserved);
        if (release != null) {
            end(CallStatus.OK, response, false, release);
        }
        return release != null;
    }

    @Override
    public void retry() {
        if (retained != null && !hasEnded()) {
            handle(retained);
        }
    }

    @Override
    public void refuse() {
        refused(NO_MEMORY);
    }

    @Override
    public void refused(CallStatus status) {
        end(status, null, true, CallPart.NO_RELEASE);
    }

    @Override
    public void failed(CallStatus status) {
        end(status, null, false, CallPart.NO_RELEASE);
    }

    private void end(CallStatus status, @Nullable LazilySerializedPayload response, boolean refused, Runnable release) {
        if (!ENDED.compareAndSet(this, 0, 1)) {
            release.run();
            return;
        }
        releaseShare();
        outcome.ended(status, response, refused, release);
        if (mayBePostponed && caller != null) {
            caller.replies().ended(this);
        }
    }
}
