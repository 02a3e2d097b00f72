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
        if (request.clusterId() != 0 && request.clusterId() != clusterId) {
            reply.refused(Status.FAILED_PRECONDITION.withDescription(
                    PeerAdmission.mismatch(RefusalCode.CLUSTER, "cluster", clusterId, request.clusterId())
                            .text()));
            return;
        }
        Verdict kind = admission.admitKind(request.clusterKind());
        if (!kind.isAccepted()) {
            reply.refused(Status.FAILED_PRECONDITION.withDescription(Statuses.OTHER_KIND + kind.text()));
            return;
        }
        Verdict verdict = admission.admitCall(request.from(), request.kind(), connection);
        if (!verdict.isAccepted()) {
            reply.refused(Status.PERMISSION_DENIED.withDescription(verdict.text()));
            return;
        }
        if (!reply.admit(request.from() != 0, callHandler.isEssential(request.kind()))) {
            return;
        }
        callHandler.handle(request.from(), request.kind(), request.payload().array(), new CallHandler.Responder() {
            @Override
            public void answer(byte[] response) {
                reply.done(Payload.of(response));
            }

            @Override
            public void answerOrRepeat(byte[] response, Duration patience) {
                reply.doneOrRetry(Payload.of(response), patience);
            }

            @Override
            public void refuse(String text) {
                reply.refused(Status.ABORTED.withDescription(text));
            }

            @Override
            public void unknown(String text) {
                reply.failed(Status.UNKNOWN.withDescription(text));
            }
        });
    }
}
