package dev.coracle.transport.grpc;

/**
 * Decides who may talk to this node, after the transport has compared version, cluster, group and receiver. Any thread
 * may call, also one of the network's: an answer must not wait for anything.
 */
public interface Admission {
    /** Lets everybody in whose handshake fits. */
    Admission OPEN = new Admission() {};

    /** The name of this node's cluster, which it states in its own handshakes; by default empty, for none. */
    default String clusterName() {
        return "";
    }

    /** What this node's cluster runs, which it states in its handshakes and requests; by default empty, for nothing. */
    default String clusterKind() {
        return "";
    }

    /**
     * Whether the port belongs to a process that is no member yet. Its id and its cluster's id then mean nothing, and the log
     * and refused handshakes leave them out. By default false.
     */
    default boolean isWaiting() {
        return false;
    }

    /**
     * A handshake or a request states what its sender's cluster runs. Asked before the other methods. A refused caller gets
     * a {@link CallException} that {@linkplain CallException#isOtherCluster names another cluster}.
     *
     * @param clusterKind empty if the sender does not say
     */
    default Verdict admitKind(String clusterKind) {
        return Verdict.ACCEPTED;
    }

    /** A node opens a stream to this one. A place to compare its incarnation and its certificate with what is known. */
    default Verdict admit(Handshake handshake, Connection connection) {
        return Verdict.ACCEPTED;
    }

    /** A node to which this one opened a stream has accepted it and told its incarnation. */
    default Verdict admitReceiver(long node, long incarnation) {
        return Verdict.ACCEPTED;
    }

    /**
     * A single request arrived. By default as {@link #admitCall(long, Connection)} decides, whatever it asks for.
     *
     * @param from the id that the caller claims, or 0 if it claims none
     * @param kind the kind of request, as {@link CallHandler} gets it
     */
    default Verdict admitCall(long from, int kind, Connection connection) {
        return admitCall(from, connection);
    }

    /**
     * A request or a message of raftify's service arrived.
     *
     * @param from the id that the caller claims, or 0 if it claims none
     */
    default Verdict admitCall(long from, Connection connection) {
        return Verdict.ACCEPTED;
    }
}
