package dev.coracle;

/** The consistency level of a read, which determines how up to date its result is. */
public enum Consistency {
    /**
     * The read sees every write that was acknowledged before the read started. It costs one round trip between the
     * leader and a majority, which concurrent reads share. A follower needs another round trip to the leader, unless it
     * is one of at most three voters.
     */
    LINEARIZABLE,
    /**
     * The read is linearizable, but relies on a leader lease to avoid the round trip to a majority. The lease lasts
     * three quarters of an election timeout after the last round trip, during which no other member can become leader.
     * A read on a follower or from a client still needs a round trip to the leader.
     *
     * <p>Without a valid lease, the leader first contacts a majority, which starts a new lease. This happens on the
     * first read, after a period without lease reads, after a membership change, and after an attempted leadership
     * transfer. While leases are in use, a crashed leader is replaced only after a full election timeout.
     *
     * <p>Lease reads are safe only if all members have the same tick settings, no member's clock runs more than a third
     * faster than another's, and no machine is paused while its monotonic clock stands still. Such a pause can occur
     * when a machine is suspended or a virtual machine is migrated.
     */
    LEASE,
    /**
     * The read sees one member's state without contacting the leader, and works without a majority. The result may be
     * outdated, because the member may be lagging or partitioned from the others. A member serves no stale read while it
     * is joining or replaying its log, or after it has learned of its removal.
     */
    STALE
}
