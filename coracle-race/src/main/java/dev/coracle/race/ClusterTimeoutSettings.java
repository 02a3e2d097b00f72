package dev.coracle.race;

import java.time.Duration;

/** The timeout settings of a cluster's nodes. */
public enum ClusterTimeoutSettings {
    /** The implementation's default timeouts. */
    USUAL,
    /** Gives every implementation the election timeout {@link #ELECTION}. Used when the leader is killed. */
    EQUAL,
    /**
     * Long timeouts, for processes that are suspended between measurements. Implementations that would elect a new
     * leader because of a suspension get timeouts of {@link #PAUSE}.
     */
    LONG;

    /** The minimum time that a follower waits for its leader before it starts an election. */
    public static final Duration ELECTION = Duration.ofSeconds(1);

    /**
     * The longest time for which a cluster may be suspended. A much longer timeout would overflow in SOFAJRaft, which
     * multiplies the number of milliseconds by 90 in an {@code int}.
     */
    public static final Duration PAUSE = Duration.ofHours(6);
}
