package dev.coracle.race;

import java.time.Duration;

/** How long the nodes of a cluster wait for each other. */
public enum Timeouts {
    /** As the implementation has it by default. */
    USUAL,
    /** The leader is killed, and every implementation has the election timeout {@link #ELECTION}. */
    EQUAL,
    /** All processes are stopped between their turns. Those that would lose their leader over it wait for {@link #PAUSE}. */
    LONG;

    /** How long a follower waits for its leader, at least. */
    public static final Duration ELECTION = Duration.ofSeconds(1);

    /** How long a cluster may be stopped. SOFAJRaft takes little more: it multiplies the milliseconds by 90 in an int. */
    public static final Duration PAUSE = Duration.ofHours(6);
}
