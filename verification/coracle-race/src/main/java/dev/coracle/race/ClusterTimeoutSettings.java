package dev.coracle.race;

import java.time.Duration;

/** The timeout settings of a cluster's nodes. */
public enum ClusterTimeoutSettings {
    /** The implementation's default timeouts. */
    USUAL,
    /**
     * Gives every implementation the same election timeout, {@link #ELECTION}, so that their failover times can be
     * compared.
     */
    EQUAL,
    /**
     * Very long timeouts ({@link #PAUSE}) for clusters that are suspended between measurements. They are set in those
     * implementations that would otherwise elect a new leader on resuming.
     */
    LONG;

    /** The minimum time that a follower waits for its leader before it starts an election. */
    public static final Duration ELECTION = Duration.ofSeconds(1);

    /**
     * The longest time for which a cluster may be suspended, which is also used as its nodes' timeout. It cannot be
     * much longer, because SOFAJRaft multiplies the timeout's milliseconds by 90 in an {@code int}.
     */
    public static final Duration PAUSE = Duration.ofHours(6);
}
