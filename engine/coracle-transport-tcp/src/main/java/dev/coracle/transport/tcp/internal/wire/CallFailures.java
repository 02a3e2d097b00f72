package dev.coracle.transport.tcp.internal.wire;

import dev.coracle.transport.tcp.CallException;
import dev.coracle.transport.tcp.internal.tls.TlsFailureMessages;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.UnresolvedAddressException;
import javax.net.ssl.SSLHandshakeException;
import org.jspecify.annotations.Nullable;

/** Translates statuses into texts and exceptions, and holds the status texts that peers recognize. */
public final class CallFailures {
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

    /** The text of a status whose cause, if it has one, gives the reason. */
    public static final String IO_FAILURE = "io exception";

    private CallFailures() {}

    /**
     * Converts the status of a failed call into the caller's exception.
     *
     * @param refused whether the node marked the status as a refusal
     * @param sent whether the request was written to a connection
     */
    public static CallException toException(CallStatus status, boolean refused, boolean sent, String address) {
        String text = address + ": " + text(status);
        if (refused) {
            // Do not change this status code or these prefixes. All releases use them to say that the caller has
            // reached the wrong cluster.
            if (status.code() == StatusCode.FAILED_PRECONDITION
                    && (text(status).startsWith("cluster: it is ")
                            || text(status).startsWith(OTHER_KIND))) {
                return CallException.otherCluster(text);
            }
            boolean overloaded = status.code() == StatusCode.RESOURCE_EXHAUSTED;
            return new CallException(
                    overloaded ? CallException.Kind.OVERLOADED : CallException.Kind.REFUSED, false, text);
        }
        for (Throwable cause = status.cause(); cause != null; cause = cause.getCause()) {
            if (cause instanceof SSLHandshakeException) {
                return new CallException(CallException.Kind.UNTRUSTED, false, text);
            }
        }
        return switch (status.code()) {
            case DEADLINE_EXCEEDED -> new CallException(CallException.Kind.DEADLINE, sent, text);
            // The call was aborted in transit or during its execution.
            case UNAVAILABLE, CANCELLED, UNKNOWN, INTERNAL, RESOURCE_EXHAUSTED, DATA_LOSS ->
                new CallException(CallException.Kind.UNREACHABLE, sent, text);
            case UNIMPLEMENTED -> new CallException(CallException.Kind.UNKNOWN_METHOD, false, text);
            default -> new CallException(CallException.Kind.REFUSED, false, text);
        };
    }

    /** Formats a status as one line: its description, with its cause where that adds information. */
    public static String text(CallStatus status) {
        if (status.code() == StatusCode.DEADLINE_EXCEEDED) {

            return "no answer in time";
        }

        Throwable cause = status.cause();
        if (cause instanceof UnresolvedAddressException) {
            return "unknown host";
        }
        String tlsFailure = TlsFailureMessages.describe(cause);
        if (tlsFailure != null) {
            return tlsFailure;
        }
        String text = status.text().isEmpty() ? status.code().toString() : status.text();
        String reason = reason(cause);

        if (!reason.isEmpty()) {
            text = text.equals(IO_FAILURE) ? reason : text + " (" + reason + ")";
        }
        if (text.equals(IO_FAILURE) || cause instanceof ClosedChannelException) {

            text = CLOSED_WITHOUT_REASON;
        }
        return text.lines().findFirst().orElse(text);
    }

    /**
     * Returns the message of the deepest cause that has one. Returns the class name of {@code cause} if no exception in
     * the chain has a message, and an empty string if {@code cause} is null.
     */
    public static String reason(@Nullable Throwable cause) {
        String reason = cause == null ? "" : cause.getClass().getSimpleName();
        for (Throwable next = cause; next != null; next = next.getCause()) {
            reason = next.getMessage() == null ? reason : next.getMessage();
        }
        return reason;
    }
}
