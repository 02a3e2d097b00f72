package dev.coracle.internal.request;

/** Forwards tasks to leaders that run another implementation of Raft, and do not understand Coracle's calls. */
public interface ForeignLeaders {
    /** For a cluster of Coracle's members only. */
    ForeignLeaders NONE = new ForeignLeaders() {};

    /** Sends one try if the leader is known to be foreign; returns false otherwise. */
    default boolean forward(Attempt<?> attempt, long leader, String address) {
        return false;
    }

    /** Returns whether a call failed because the address belongs to a foreign node, and if so remembers that. */
    default boolean recognize(Throwable error, String address) {
        return false;
    }
}
