package dev.coracle.transport.grpc;

import io.grpc.Status;
import java.nio.channels.UnresolvedAddressException;
import javax.net.ssl.SSLHandshakeException;
import org.jspecify.annotations.Nullable;

/** A request got no answer. The text says why. */
public final class CallException extends Exception {
    private static final long serialVersionUID = 1L;

    /** Why there is no answer. */
    public enum Kind {
        /** The node could not be reached, the connection broke, or it does not know what became of the request. */
        UNREACHABLE,
        /** The time was up. */
        DEADLINE,
        /** The node, or this transport, refused the request; the text has the reason. */
        REFUSED,
        /** The node does not know the request at all: a node of raftify listens there, for example. */
        UNKNOWN_METHOD,
        /** The node, or this transport, has too many requests, waiting answers or clients; later it may take this one. */
        OVERLOADED,
        /** One side does not accept the other's certificate. */
        UNTRUSTED
    }

    private final Kind kind;
    private final boolean mayHaveArrived;
    private final boolean otherCluster;

    /**
     * One that a network tells its caller.
     *
     * @param mayHaveArrived whether the node may have got the request
     */
    public CallException(Kind kind, boolean mayHaveArrived, String text) {
        this(kind, mayHaveArrived, false, text);
    }

    private CallException(Kind kind, boolean mayHaveArrived, boolean otherCluster, String text) {
        super(text);
        this.kind = kind;
        this.mayHaveArrived = mayHaveArrived;
        this.otherCluster = otherCluster;
    }

    /** The refusal by a node that belongs to another cluster than the request names. */
    public static CallException otherCluster(String text) {
        return new CallException(Kind.REFUSED, false, true, text);
    }

    /**
     * What a status means to the caller.
     *
     * @param refused whether the node marked it as a refusal
     * @param sent whether the request was handed to a connection
     */
    static CallException of(Status status, boolean refused, boolean sent, String address) {
        String text = address + ": " + text(status);
        if (refused) {
            // All versions refuse with this code and these words, which makes them part of the protocol.
            if (status.getCode() == Status.Code.FAILED_PRECONDITION
                    && text(status).startsWith("cluster: it is ")) {
                return otherCluster(text);
            }
            boolean overloaded = status.getCode() == Status.Code.RESOURCE_EXHAUSTED;
            return new CallException(overloaded ? Kind.OVERLOADED : Kind.REFUSED, false, text);
        }
        for (Throwable cause = status.getCause(); cause != null; cause = cause.getCause()) {
            if (cause instanceof SSLHandshakeException) {
                return new CallException(Kind.UNTRUSTED, false, text);
            }
        }
        return switch (status.getCode()) {
            case DEADLINE_EXCEEDED -> new CallException(Kind.DEADLINE, sent, text);
            // Broken off somewhere between the two, or in the middle of the work.
            case UNAVAILABLE, CANCELLED, UNKNOWN, INTERNAL, RESOURCE_EXHAUSTED, DATA_LOSS ->
                new CallException(Kind.UNREACHABLE, sent, text);
            case UNIMPLEMENTED -> new CallException(Kind.UNKNOWN_METHOD, false, text);
            default -> new CallException(Kind.REFUSED, false, text);
        };
    }

    /** A status as one line: its description, or its cause where gRPC says more there. */
    static String text(Status status) {
        if (status.getCode() == Status.Code.DEADLINE_EXCEEDED) {
            // gRPC tells by the nanosecond what it did meanwhile.
            return "no answer in time";
        }
        String description = status.getDescription();
        Throwable cause = status.getCause();
        if (cause instanceof UnresolvedAddressException) {
            return "unknown host";
        }
        String text = description == null ? status.getCode().toString() : description;
        String reason = reason(cause);
        if (!reason.isEmpty()) {
            text = text.equals("io exception") ? reason : text + " (" + reason + ")";
        }
        if (text.equals("io exception") || text.equals("Network closed for unknown reason")) {
            text = "the connection was closed without a reason, as happens between a node with TLS and one without, or"
                    + " with a certificate that is refused";
        }
        return text.lines().findFirst().orElse(text);
    }

    /** The innermost cause that says something; empty if none does. */
    private static String reason(@Nullable Throwable cause) {
        String reason = cause == null ? "" : cause.getClass().getSimpleName();
        for (Throwable next = cause; next != null; next = next.getCause()) {
            reason = next.getMessage() == null ? reason : next.getMessage();
        }
        return reason;
    }

    /** Why there is no answer. */
    public Kind kind() {
        return kind;
    }

    /**
     * Tells whether the request was refused because another cluster listens at the address. The kind is then
     * {@link Kind#REFUSED}, and the request was certainly not done.
     */
    public boolean isOtherCluster() {
        return otherCluster;
    }

    /**
     * Tells whether the node may have got the request, and done what it asks, all the same. If not, it certainly was
     * not done; a refusal means that too.
     */
    public boolean mayHaveArrived() {
        return mayHaveArrived;
    }
}
