package dev.coracle.transport.tcp.internal.calls;

import dev.coracle.codec.CodecException;
import dev.coracle.transport.tcp.internal.local.LocalGroupRegistration;
import dev.coracle.transport.tcp.internal.local.LocalGroupRegistry;
import dev.coracle.transport.tcp.internal.local.PeerHandshakeValidator;
import dev.coracle.transport.tcp.internal.local.TcpSettings;
import dev.coracle.transport.tcp.internal.port.GroupRequestQuota;
import dev.coracle.transport.tcp.internal.spi.Admission;
import dev.coracle.transport.tcp.internal.spi.CallHandler;
import dev.coracle.transport.tcp.internal.spi.Connection;
import dev.coracle.transport.tcp.internal.spi.RefusalCode;
import dev.coracle.transport.tcp.internal.spi.Verdict;
import dev.coracle.transport.tcp.internal.wire.CallFailures;
import dev.coracle.transport.tcp.internal.wire.CallRequest;
import dev.coracle.transport.tcp.internal.wire.CallStatus;
import dev.coracle.transport.tcp.internal.wire.LazilySerializedPayload;
import dev.coracle.transport.tcp.internal.wire.StatusCode;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Checks the cluster and the caller of a {@link CallRequest}, and passes it to the {@link CallHandler} of its group. */
public final class RpcService implements RequestDispatcher.Handler {
    private final TcpSettings config;
    private final LocalGroupRegistry groups;

    public RpcService(TcpSettings config, LocalGroupRegistry groups) {
        this.config = config;
        this.groups = groups;
    }

    @Override
    public void handle(byte[] bytes, Connection connection, RequestDispatcher.Reply reply) throws CodecException {
        CallRequest request = CallRequest.CODEC.decode(bytes);
        handlerFor(request, connection).handle(request.payload().array(), connection, reply);
    }

    /** Checks whether a bundle may be handled on the event loop; see {@link CallHandler#maxInlineBytes}. */
    boolean handlesInline(List<CallRequest> requests, int bytes) {
        for (CallRequest request : requests) {
            LocalGroupRegistration group = groups.ofCluster(request.clusterId());
            if (group == null || bytes > group.callHandler.maxInlineBytes(request.kind())) {
                return false;
            }
        }
        return true;
    }

    /**
     * Validates a request, and returns a handler for its payload. The handler can be reused for other requests that
     * have the same request type, caller and target cluster.
     */
    RequestDispatcher.Handler handlerFor(CallRequest request, Connection connection) {
        LocalGroupRegistration group = groups.ofCluster(request.clusterId());
        if (group == null) {
            CallStatus unknown = unknownCluster(request.clusterId());
            return (payload, same, reply) -> reply.refused(unknown);
        }
        CallStatus refusal;
        try {
            refusal = refusal(request, group, connection);
        } catch (RuntimeException e) {
            // Return a handler that rethrows the exception, so that the dispatcher reports it like any other failure of
            // a handler.
            return (payload, same, reply) -> {
                throw e;
            };
        }
        CallHandler callHandler = group.callHandler;
        long from = request.from();
        int kind = request.kind();
        return (payload, same, reply) -> {
            if (refusal != null) {
                reply.refused(refusal);
                return;
            }
            boolean essential = callHandler.isEssential(kind);
            GroupRequestQuota share = essential ? null : group.requests;
            if (reply.admit(from != 0, essential) && (share == null || reply.admit(share, payload.length))) {
                callHandler.handle(from, kind, payload, responder(reply));
            }
        };
    }

    /**
     * Returns the error for a request with an unknown cluster ID. A host cannot tell whether the ID belongs to another
     * cluster, or to a group that runs only on other hosts. Its error message therefore mentions both cases.
     */
    private CallStatus unknownCluster(long clusterId) {
        String text = PeerHandshakeValidator.mismatch(RefusalCode.CLUSTER, "cluster", config.clusterId, clusterId)
                .text();
        return StatusCode.FAILED_PRECONDITION.withText(
                config.host ? text + ", and no group with that cluster id runs on this host" : text);
    }

    private @Nullable CallStatus refusal(CallRequest request, LocalGroupRegistration group, Connection connection) {
        Admission admission = config.admission;
        // Check that this cluster runs the kind of application that the caller expects. Only requests to the main
        // (root) Raft group need this check, because a caller must ask that group before it can address any other.
        Verdict kind =
                group.id == LocalGroupRegistration.ROOT ? admission.admitKind(request.clusterKind()) : Verdict.ACCEPTED;
        if (!kind.isAccepted()) {
            return StatusCode.FAILED_PRECONDITION.withText(CallFailures.OTHER_KIND + kind.text());
        }
        long node = config.nodeOf(request.from());
        if (node == 0 && request.from() != 0) {
            // Reject a nonzero member ID whose host part (the lower 32 bits) is 0. The admission check would take the
            // sender for a client, but the handler would then trust it as a member.
            return StatusCode.PERMISSION_DENIED.withText("from: " + Long.toUnsignedString(request.from())
                    + " must be 0, or have the id of a host as its lower half");
        }
        Verdict verdict = admission.admitCall(node, request.kind(), connection);
        return verdict.isAccepted() ? null : StatusCode.PERMISSION_DENIED.withText(verdict.text());
    }

    private static CallHandler.Responder responder(RequestDispatcher.Reply reply) {
        return new CallHandler.Responder() {
            @Override
            public void answer(byte[] response) {
                reply.done(LazilySerializedPayload.of(response));
            }

            @Override
            public void answerOrRepeat(byte[] response, Duration patience) {
                reply.doneOrRetry(LazilySerializedPayload.of(response), patience);
            }

            @Override
            public void waits() {
                reply.waits();
            }

            @Override
            public void refuse(String text) {
                reply.refused(StatusCode.ABORTED.withText(text));
            }

            @Override
            public void unknown(String text) {
                reply.failed(StatusCode.UNKNOWN.withText(text));
            }
        };
    }
}
