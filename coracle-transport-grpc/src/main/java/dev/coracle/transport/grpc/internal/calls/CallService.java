package dev.coracle.transport.grpc.internal.calls;

import dev.coracle.codec.CodecException;
import dev.coracle.transport.grpc.Admission;
import dev.coracle.transport.grpc.CallHandler;
import dev.coracle.transport.grpc.Connection;
import dev.coracle.transport.grpc.RefusalCode;
import dev.coracle.transport.grpc.Verdict;
import dev.coracle.transport.grpc.internal.local.PeerAdmission;
import dev.coracle.transport.grpc.internal.wire.CallRequest;
import dev.coracle.transport.grpc.internal.wire.Payload;
import dev.coracle.transport.grpc.internal.wire.Statuses;
import io.grpc.Status;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** Checks the cluster and the caller of a {@link CallRequest}, and passes it to the {@link CallHandler}. */
public final class CallService implements RequestDispatcher.Handler {
    private final long clusterId;
    private final Admission admission;
    private final CallHandler callHandler;

    public CallService(long clusterId, Admission admission, CallHandler callHandler) {
        this.clusterId = clusterId;
        this.admission = admission;
        this.callHandler = callHandler;
    }

    @Override
    public void handle(byte[] bytes, Connection connection, RequestDispatcher.Reply reply) throws CodecException {
        CallRequest request = CallRequest.CODEC.decode(bytes);
        handlerFor(request, connection).handle(request.payload().array(), connection, reply);
    }

    /** Checks a request. The result handles its payload, and those of others of the same kind between the same parties. */
    RequestDispatcher.Handler handlerFor(CallRequest request, Connection connection) {
        Status refusal;
        try {
            refusal = refusal(request, connection);
        } catch (RuntimeException e) {
            // The dispatcher reports what a handler throws.
            return (payload, same, reply) -> {
                throw e;
            };
        }
        long from = request.from();
        int kind = request.kind();
        return (payload, same, reply) -> {
            if (refusal != null) {
                reply.refused(refusal);
            } else if (reply.admit(from != 0, callHandler.isEssential(kind))) {
                callHandler.handle(from, kind, payload, responder(reply));
            }
        };
    }

    private @Nullable Status refusal(CallRequest request, Connection connection) {
        if (request.clusterId() != 0 && request.clusterId() != clusterId) {
            return Status.FAILED_PRECONDITION.withDescription(
                    PeerAdmission.mismatch(RefusalCode.CLUSTER, "cluster", clusterId, request.clusterId())
                            .text());
        }
        Verdict kind = admission.admitKind(request.clusterKind());
        if (!kind.isAccepted()) {
            return Status.FAILED_PRECONDITION.withDescription(Statuses.OTHER_KIND + kind.text());
        }
        Verdict verdict = admission.admitCall(request.from(), request.kind(), connection);
        return verdict.isAccepted() ? null : Status.PERMISSION_DENIED.withDescription(verdict.text());
    }

    private static CallHandler.Responder responder(RequestDispatcher.Reply reply) {
        return new CallHandler.Responder() {
            @Override
            public void answer(byte[] response) {
                reply.done(Payload.of(response));
            }

            @Override
            public void answerOrRepeat(byte[] response, Duration patience) {
                reply.doneOrRetry(Payload.of(response), patience);
            }

            @Override
            public void waits() {
                reply.waits();
            }

            @Override
            public void refuse(String text) {
                reply.refused(Status.ABORTED.withDescription(text));
            }

            @Override
            public void unknown(String text) {
                reply.failed(Status.UNKNOWN.withDescription(text));
            }
        };
    }
}
