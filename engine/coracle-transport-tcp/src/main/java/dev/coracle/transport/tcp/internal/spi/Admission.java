package dev.coracle.transport.tcp.internal.spi;

import dev.coracle.transport.tcp.CallException;

/**
 * Decides which peers and clients may communicate with this node, after the transport has checked the protocol version,
 * cluster, group and receiver. The methods may be called on any thread, including network threads, and must not block.
 */
public interface Admission {
    /** An admission policy that accepts every peer with a valid handshake. */
    Admission OPEN = new Admission() {};

    /**
     * Returns the cluster name that this node sends in its handshakes. The default is an empty string, which sends no
     * name.
     */
    default String clusterName() {
        return "";
    }

    /**
     * Returns the cluster kind, such as a store or an application, that this node sends in its handshakes and requests.
     * The default is an empty string, which sends no kind.
     */
    default String clusterKind() {
        return "";
    }

    /**
     * Returns true if this process is not a cluster member yet. Its node ID and cluster ID are then meaningless, and
     * are omitted from log messages and handshake refusals. The default is false.
     */
    default boolean isWaiting() {
        return false;
    }

    /**
     * Decides whether to accept a handshake or request, based on the kind of cluster that the sender expects, such as a
     * store or an application. This method is called before the other methods of this interface. A refused caller gets
     * a {@link CallException} that {@linkplain CallException#isOtherCluster reports a different cluster}.
     *
     * @param clusterKind the sender's cluster kind, or an empty string if it sent none
     */
    default Verdict admitKind(String clusterKind) {
        return Verdict.ACCEPTED;
    }

    /**
     * Decides whether to accept a stream that a peer is opening to this node, for example by checking the peer's
     * certificate and incarnation (the ID of its data directory).
     */
    default Verdict admit(Handshake handshake, Connection connection) {
        return Verdict.ACCEPTED;
    }

    /**
     * Decides whether to keep a stream that this node opened, after the peer has accepted it and reported its
     * incarnation (the ID of its data directory).
     */
    default Verdict admitReceiver(long node, long incarnation) {
        return Verdict.ACCEPTED;
    }

    /**
     * Decides whether to accept an incoming request. The default ignores the kind of request, and delegates to
     * {@link #admitCall(long, Connection)}.
     *
     * @param from the node ID that the caller claims, or 0 if it claims none
     * @param kind the kind of request, as passed to the {@link CallHandler}
     */
    default Verdict admitCall(long from, int kind, Connection connection) {
        return admitCall(from, connection);
    }

    /**
     * Decides whether to accept an incoming request, based only on who the caller is. This method is also called for
     * Raft messages that arrive through the gRPC service of raftify, a Rust Raft framework with which Coracle
     * interoperates.
     *
     * @param from the node ID that the caller sent, or 0 if it sent none
     */
    default Verdict admitCall(long from, Connection connection) {
        return Verdict.ACCEPTED;
    }
}
