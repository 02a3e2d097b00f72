package dev.coracle.race;

import java.time.Duration;

/** The timeout settings of a cluster's nodes. */
public enum Timeouts {
    /** The implementation's default timeouts. */
    USUAL,
    /** The same election timeout, {@link #ELECTION}, for every implementation. Used when the leader is killed. */
    EQUAL,
    /**
     * Timeouts for processes that are suspended between measurements. Implementations that would lose their leader use
     * {@link #PAUSE}.
     */
    LONG;

    /** The minimum time that a follower waits for its leader before it starts an election. */
    public static final Duration ELECTION = Duration.ofSeconds(1);

    /**
     * The longest time that a cluster may be suspended. SOFAJRaft allows little more, because it multiplies the
     * milliseconds by 90 in an int.
     */
    public static final Duration PAUSE = Duration.ofHours(6);
}
