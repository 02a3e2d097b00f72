package dev.coracle.transport.tcp;

/**
 * Signals that a request received no response. The message gives the reason. If the cause is a {@link LinkageError},
 * all later requests will fail too.
 */
public final class CallException extends Exception {
    private static final long serialVersionUID = 1L;

    /** The reason why a request received no response. */
    public enum Kind {
        /** The node was unreachable, the connection broke, or the node does not know the request's outcome. */
        UNREACHABLE,
        /** The request's timeout expired. */
        DEADLINE,
        /** The remote node or the local transport refused the request. The message gives the reason. */
        REFUSED,
        /** The node does not implement this RPC method, for example because it is a raftify node. */
        UNKNOWN_METHOD,
        /**
         * The remote node or the local transport has too many requests, pending responses or clients. A later retry may
         * succeed.
         */
        OVERLOADED,
        /** One side does not trust the other side's TLS certificate. */
        UNTRUSTED
    }

    private final Kind kind;
    private final boolean mayHaveArrived;
    private final boolean otherCluster;

    /**
     * Creates an exception with the given kind and detail message.
     *
     * @param mayHaveArrived whether the node may have received the request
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

    /** Creates the exception for a request that was refused because the node belongs to a different cluster. */
    public static CallException otherCluster(String text) {
        return new CallException(Kind.REFUSED, false, true, text);
    }

    /** Returns the reason why the request received no response. */
    public Kind kind() {
        return kind;
    }

    /**
     * Returns true if the request was refused because a different cluster listens at the address. The kind is then
     * {@link Kind#REFUSED}, and the request had no effect.
     */
    public boolean isOtherCluster() {
        return otherCluster;
    }

    /**
     * Returns true if the node may have received and executed the request despite the failure. If false, as after a
     * refusal, the request had no effect.
     */
    public boolean mayHaveArrived() {
        return mayHaveArrived;
    }
}
