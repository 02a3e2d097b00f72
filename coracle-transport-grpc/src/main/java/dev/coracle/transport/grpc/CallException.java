package dev.coracle.transport.grpc;

/** A request got no answer. The text says why. If the cause is a {@link LinkageError}, all later ones will fail too. */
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
