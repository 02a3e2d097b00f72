package dev.coracle.internal.requests.retry;

/** Forwards tasks to leaders that run another Raft implementation and do not understand Coracle's RPCs. */
public interface NonCoracleLeaderRequestForwarder {
    /** The implementation for a cluster in which every member runs Coracle. It forwards nothing. */
    NonCoracleLeaderRequestForwarder NONE = new NonCoracleLeaderRequestForwarder() {};

    /**
     * Sends one attempt of a request to the leader, if that leader is known to run another Raft implementation. Returns
     * whether the attempt was sent.
     */
    default boolean forward(RetryingRequest<?> attempt, long leader, String address) {
        return false;
    }

    /**
     * Returns whether {@code error} shows that the node at {@code address} runs a Raft implementation other than
     * Coracle. If it does, this method also remembers that fact for later requests to the address.
     */
    default boolean recognize(Throwable error, String address) {
        return false;
    }
}
