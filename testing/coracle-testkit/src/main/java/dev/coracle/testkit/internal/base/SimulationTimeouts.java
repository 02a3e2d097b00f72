package dev.coracle.testkit.internal.base;

import java.time.Duration;

/** The durations that all simulated clusters share. */
public final class SimulationTimeouts {
    /** The interval between two ticks of a member's Raft timer, unless a test configures a different interval. */
    public static final Duration TICK = Duration.ofMillis(10);

    /** The election timeout, which is ten ticks. */
    public static final long ELECTION_NANOS = 10 * TICK.toNanos();

    /** The default timeout of a request. A test may configure another. */
    public static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(1);

    /** How long a cluster may take to recover after all faults have ended. */
    public static final Duration RECOVERY_LIMIT = Duration.ofSeconds(60);

    private SimulationTimeouts() {}
}
