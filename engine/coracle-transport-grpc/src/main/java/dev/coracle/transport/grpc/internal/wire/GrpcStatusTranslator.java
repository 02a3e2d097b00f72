package dev.coracle.transport.grpc.internal.wire;

import dev.coracle.transport.grpc.CallException;
import dev.coracle.transport.grpc.internal.tls.TlsFailureMessages;
import io.grpc.Status;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.UnresolvedAddressException;
import javax.net.ssl.SSLHandshakeException;
import org.jspecify.annotations.Nullable;

/** Translates gRPC statuses into texts and exceptions, and holds the status texts that peers recognise. */
public final class GrpcStatusTranslator {
    /**
     * The prefix of the error message with which a node refuses a request that was meant for a different kind of
     * cluster, such as another application. Peers recognize the prefix, so it must not change.
     */
    public static final String OTHER_KIND = "kind: ";

    /**
     * The status message sent to peers at an orderly shutdown. Peers recognize this message and {@link #STARTING} to
     * choose a log level.
     */
    public static final String CLOSING = "the node is closing";

    public static final String STARTING = "the node is starting";

    /** Describes a connection that closed without an error, and lists the possible causes. */
    public static final String CLOSED_WITHOUT_REASON =
            "the connection was closed without a reason, as happens after a crash, between a node with TLS and one"
                    + " without, with a certificate that is refused, or behind a proxy that does not forward plain TCP";

    /** gRPC's description of a status whose cause, if it has one, gives the reason. */
    public static final String IO_FAILURE = "io exception";

    private GrpcStatusTranslator() {}

    /**
     * Converts the status of a failed call into the caller's exception.
     *
     * @param refused whether the node marked the status as a refusal
     * @param sent whether the request was written to a connection
     */
    public static CallException toException(Status status, boolean refused, boolean sent, String address) {
        String text = address + ": " + text(status);
        if (refused) {
            // Do not change this status code or these prefixes. All releases use them to say that the caller has
            // reached the wrong cluster.
            if (status.getCode() == Status.Code.FAILED_PRECONDITION
                    && (text(status).startsWith("cluster: it is ")
                            || text(status).startsWith(OTHER_KIND))) {
                return CallException.otherCluster(text);
            }
            boolean overloaded = status.getCode() == Status.Code.RESOURCE_EXHAUSTED;
            return new CallException(
                    overloaded ? CallException.Kind.OVERLOADED : CallException.Kind.REFUSED, false, text);
        }
        for (Throwable cause = status.getCause(); cause != null; cause = cause.getCause()) {
            if (cause instanceof SSLHandshakeException) {
                return new CallException(CallException.Kind.UNTRUSTED, false, text);
            }
        }
        return switch (status.getCode()) {
            case DEADLINE_EXCEEDED -> new CallException(CallException.Kind.DEADLINE, sent, text);
            // The call was aborted in transit or during its execution.
            case UNAVAILABLE, CANCELLED, UNKNOWN, INTERNAL, RESOURCE_EXHAUSTED, DATA_LOSS ->
                new CallException(CallException.Kind.UNREACHABLE, sent, text);
            case UNIMPLEMENTED -> new CallException(CallException.Kind.UNKNOWN_METHOD, false, text);
            default -> new CallException(CallException.Kind.REFUSED, false, text);
        };
    }

    /**
     * Returns whether a call that ended with this status should be the last on its channel. After an unexpected error
     * inside a channel, gRPC fails all its calls with {@code INTERNAL} permanently.
     */
    public static boolean isChannelFailure(Status status) {
        return status.getCode() == Status.Code.UNAVAILABLE || status.getCode() == Status.Code.INTERNAL;
    }

    /** Formats a status as one line: its description, with its cause where that adds information. */
    public static String text(Status status) {
        if (status.getCode() == Status.Code.DEADLINE_EXCEEDED) {
            // Use a fixed text, because gRPC's own description lists internal timings that do not help users.
            return "no answer in time";
        }
        String description = status.getDescription();
        Throwable cause = status.getCause();
        if (cause instanceof UnresolvedAddressException) {
            return "unknown host";
        }
        String tlsFailure = TlsFailureMessages.describe(cause);
        if (tlsFailure != null) {
            return tlsFailure;
        }
        // gRPC appends the names of Netty's handlers in a second line.
        String text =
                description == null ? status.getCode().toString() : description.split("\n", 2)[0];
        String reason = reason(cause);
        if (reason.startsWith("First received frame was not SETTINGS")) {
            // Netty's error message contains the first five received bytes in hexadecimal. 485454502f is "HTTP/".
            return (reason.contains("485454502f")
                            ? "it answers in HTTP/1, as a web port does"
                            : "it speaks another protocol")
                    + "; give the member's Raft address";
        }
        if (!reason.isEmpty()) {
            text = text.equals(IO_FAILURE) ? reason : text + " (" + reason + ")";
        }
        if (text.equals(IO_FAILURE)
                || text.equals("Network closed for unknown reason")
                || text.startsWith("Connection closed while performing")
                || cause instanceof ClosedChannelException) {
            text = CLOSED_WITHOUT_REASON;
        }
        return text.lines().findFirst().orElse(text);
    }

    /**
     * Returns the message of the deepest cause that has one. Returns the class name of {@code cause} if no exception in
     * the chain has a message, and an empty string if {@code cause} is null.
     */
    private static String reason(@Nullable Throwable cause) {
        String reason = cause == null ? "" : cause.getClass().getSimpleName();
        for (Throwable next = cause; next != null; next = next.getCause()) {
            reason = next.getMessage() == null ? reason : next.getMessage();
        }
        return reason;
    }
}
