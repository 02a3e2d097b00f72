package dev.coracle.transport.grpc.internal.calls;

import dev.coracle.codec.CodecException;
import dev.coracle.transport.grpc.Connection;
import dev.coracle.transport.grpc.internal.port.AcceptedConnection;
import dev.coracle.transport.grpc.internal.port.PendingReplies;
import dev.coracle.transport.grpc.internal.support.Logs;
import dev.coracle.transport.grpc.internal.wire.CallPart;
import dev.coracle.transport.grpc.internal.wire.Payload;
import io.grpc.Status;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One request, with or without gRPC: has it handled within the port's limits, and ends it once. */
final class IncomingRequest implements RequestDispatcher.Reply, PendingReplies.Query {
    private static final Logger LOG = LoggerFactory.getLogger(Logs.LOGGER_NAME);

    /** An answer up to this size takes no more memory than the error that would replace it, and is always sent. */
    private static final int UNCOUNTED_BYTES = 256;

    /** A longer request is not kept for a repetition. */
    private static final int KEPT_REQUEST_BYTES = 2 << 10;

    private static final Status NO_PLACE = Status.RESOURCE_EXHAUSTED.withDescription(
            "the node has no room for the connections of more clients: share or close clients, or raise the node's limit"
                    + " of open files and its heap");

    private static final Status NO_MEMORY = Status.RESOURCE_EXHAUSTED.withDescription(
            "too many bytes of answers wait for slow connections: send fewer requests at once, or raise the node's heap");

    private final RequestDispatcher.Handler handler;
    private final Connection connection;
    private final @Nullable AcceptedConnection visitor;
    private final @Nullable Status refusalOfClients;
    private final int maxResponseBytes;
    private final RequestDispatcher.Outcome outcome;
    private final AtomicBoolean ended = new AtomicBoolean();

    // Written before the handler passes the request to another thread.
    private byte @Nullable [] kept;
    private boolean reserved;

    private volatile boolean mayBePostponed;

    /** @param refusalOfClients not null if so many requests were open that only the members' room was left */
    IncomingRequest(
            RequestDispatcher.Handler handler,
            Connection connection,
            @Nullable AcceptedConnection visitor,
            @Nullable Status refusalOfClients,
            int maxResponseBytes,
            RequestDispatcher.Outcome outcome) {
        this.handler = handler;
        this.connection = connection;
        this.visitor = visitor;
        this.refusalOfClients = refusalOfClients;
        this.maxResponseBytes = maxResponseBytes;
        this.outcome = outcome;
    }

    void handle(byte[] request) {
        kept = request.length <= KEPT_REQUEST_BYTES ? request : null;
        try {
            handler.handle(request, connection, this);
        } catch (CodecException e) {
            refused(Status.INVALID_ARGUMENT.withDescription(e.getMessage()));
        } catch (RuntimeException e) {
            LOG.error("a request from {} failed", connection.remote(), e);
            failed(Status.UNKNOWN.withDescription("the node failed on it: " + e));
        }
    }

    @Override
    public boolean admit(boolean member, boolean essential) {
        reserved = member || essential;
        Status refusal = refusal(member, essential);
        if (refusal != null) {
            refused(refusal);
        }
        return refusal == null;
    }

    private @Nullable Status refusal(boolean member, boolean essential) {
        if (visitor == null) {
            return NO_PLACE;
        }
        if (member) {
            visitor.place().admitMember();
        } else if (!visitor.place().admitClient(essential)) {
            return NO_PLACE;
        }
        if (!essential && visitor.answers().isDropping()) {
            return NO_MEMORY;
        }
        return reserved ? null : refusalOfClients;
    }

    @Override
    public void done(Payload response) {
        PendingReplies account = accountFor(response);
        if (account == null) {
            sendUncounted(response);
        } else if (!maybeSend(response, account)) {
            account.dropped(response.size(), reserved);
            // Not a refusal: the request has had its effect.
            failed(Status.UNKNOWN.withDescription("the request was handled, but its answer of " + response.size()
                    + " bytes was dropped, because " + NO_MEMORY.getDescription()));
        }
    }

    @Override
    public void doneOrRepeat(Payload response, Duration patience) {
        PendingReplies account = accountFor(response);
        if (account == null) {
            sendUncounted(response);
            return;
        }
        mayBePostponed = true;
        if (kept != null && account.maybePostpone(this, response.size(), reserved, patience)) {
            if (ended.get()) {
                account.ended(this);
            }
        } else if (!maybeSend(response, account)) {
            giveUp();
        }
    }

    /** Where an answer is counted; null if it needs no memory worth counting. */
    private @Nullable PendingReplies accountFor(Payload response) {
        boolean counted = response.size() > UNCOUNTED_BYTES && response.size() <= maxResponseBytes;
        return counted && visitor != null ? visitor.answers() : null;
    }

    private void sendUncounted(Payload response) {
        if (response.size() > maxResponseBytes) {
            failed(Status.UNKNOWN.withDescription(
                    "the answer of " + response.size() + " bytes is more than the limit of " + maxResponseBytes));
        } else {
            end(Status.OK, response, false, CallPart.NOTHING);
        }
    }

    private boolean maybeSend(Payload response, PendingReplies account) {
        Runnable release = account.reserve(response.size(), reserved);
        if (release != null) {
            end(Status.OK, response, false, release);
        }
        return release != null;
    }

    @Override
    public void repeat() {
        if (kept != null && !ended.get()) {
            handle(kept);
        }
    }

    @Override
    public void giveUp() {
        refused(NO_MEMORY);
    }

    @Override
    public void refused(Status status) {
        end(status, null, true, CallPart.NOTHING);
    }

    @Override
    public void failed(Status status) {
        end(status, null, false, CallPart.NOTHING);
    }

    private void end(Status status, @Nullable Payload response, boolean refused, Runnable release) {
        if (!ended.compareAndSet(false, true)) {
            release.run();
            return;
        }
        outcome.ended(status, response, refused, release);
        if (mayBePostponed && visitor != null) {
            visitor.answers().ended(this);
        }
    }
}
