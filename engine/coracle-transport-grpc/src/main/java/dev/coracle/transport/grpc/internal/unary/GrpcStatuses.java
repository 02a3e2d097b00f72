package dev.coracle.transport.grpc.internal.unary;

import dev.coracle.transport.tcp.internal.wire.CallFailures;
import dev.coracle.transport.tcp.internal.wire.CallStatus;
import dev.coracle.transport.tcp.internal.wire.StatusCode;
import io.grpc.Status;
import java.util.Objects;

/** Converts between gRPC's statuses and the transport's. */
public final class GrpcStatuses {
    private GrpcStatuses() {}

    static Status toGrpc(CallStatus status) {
        return Status.fromCodeValue(status.code().ordinal())
                .withDescription(status.text().isEmpty() ? null : status.text());
    }

    /** Converts the status of a call, and rewrites those of gRPC's descriptions that do not help users. */
    public static CallStatus fromGrpc(Status status) {
        StatusCode code = StatusCode.of(status.getCode().value());
        Throwable cause = status.getCause();
        String reason = CallFailures.reason(cause);
        if (reason.startsWith("First received frame was not SETTINGS")) {
            // Netty's message contains the first five received bytes in hexadecimal. 485454502f is "HTTP/".
            String found = reason.contains("485454502f")
                    ? "it answers in HTTP/1, as a web port does"
                    : "it speaks another protocol";
            return code.withText(found + "; give the member's Raft address");
        }
        // gRPC appends the names of Netty's handlers in a second line.
        String text = Objects.requireNonNullElse(status.getDescription(), "").split("\n", 2)[0];
        boolean closed = text.startsWith("Connection closed while performing")
                || (cause == null && text.equals("Network closed for unknown reason"));
        return new CallStatus(code, closed ? CallFailures.IO_FAILURE : text, cause);
    }

    /**
     * Returns whether a call that ended with this status should be the last on its channel. After an unexpected error
     * inside a channel, gRPC fails all its calls with {@code INTERNAL} permanently.
     */
    static boolean isChannelFailure(Status status) {
        return status.getCode() == Status.Code.UNAVAILABLE || status.getCode() == Status.Code.INTERNAL;
    }
}
