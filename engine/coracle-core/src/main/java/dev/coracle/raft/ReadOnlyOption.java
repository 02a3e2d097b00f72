package dev.coracle.raft;

/** Determines how a leader confirms that it is still the leader before it serves a read (thesis §6.4). */
public enum ReadOnlyOption {
    /** The leader confirms its leadership with a round of heartbeats to a quorum. */
    SAFE,
    /**
     * The leader relies on its lease, and therefore on bounded clock drift (thesis §6.4.1). This requires check-quorum.
     */
    LEASE_BASED
}
