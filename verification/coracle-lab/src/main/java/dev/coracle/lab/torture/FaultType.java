package dev.coracle.lab.torture;

/** The faults that the torture test injects into member processes. */
enum FaultType {
    /** Kills a member with SIGKILL, and restarts it after a while. */
    KILL(100, 3_000),
    /** Kills all members simultaneously with SIGKILL. */
    KILL_ALL(50, 1_000),
    /** Suspends a member with SIGSTOP for longer than an election takes, and then resumes it with SIGCONT. */
    PAUSE(2_200, 6_000),
    /** Cuts a member's power: its process is killed, and its disk loses all unsynced writes. */
    POWER(50, 2_000),
    /** Cuts the power of all members simultaneously, so that their disks lose all unsynced writes. */
    POWER_ALL(50, 1_000),
    /** Fills a member's disk completely for a while. */
    FULL_DISK(3_000, 8_000),
    /** Kills and restarts a member while its disk is full. The member may refuse to start until space is freed. */
    KILL_FULL(2_000, 5_000),
    /** Makes the next sync of each of a member's threads fail with EIO. Later syncs succeed. */
    EIO(4_000, 6_000),
    /** Drops all traffic between two members, in both directions. */
    CUT(1_500, 6_000),
    /** Drops the traffic from one member to another, in that direction only. */
    ONE_WAY(1_500, 6_000),
    /** Drops all traffic between one member and all other members. */
    ISOLATE(1_500, 6_000),
    /** Resets all connections of a member, including those of clients. */
    RESET(0, 0),
    /** Limits a member's outgoing traffic to 512 kbit/s. */
    SLOW_LINK(2_000, 5_000),
    /** Delays each of a member's syncs by 300 ms. */
    SLOW_SYNC(2_000, 5_000),
    /** Kills a member, and restarts it with an empty data directory. */
    REPLACE(100, 2_000),
    /**
     * Kills a member, corrupts every file of one Raft group on that member, and restarts the member. Later, the member
     * is replaced.
     */
    DAMAGE(6_000, 9_000);

    final int minHoldMillis;
    final int maxHoldMillis;

    FaultType(int minHoldMillis, int maxHoldMillis) {
        this.minHoldMillis = minHoldMillis;
        this.maxHoldMillis = maxHoldMillis;
    }

    /** Checks whether this fault hits all members at the same time, rather than only some of them. */
    boolean isOfAll() {
        return this == KILL_ALL || this == POWER_ALL;
    }

    /**
     * Checks whether this fault destroys a member's data. Such a fault is safe to inject only while all other members
     * have their data.
     */
    boolean destroysData() {
        return this == REPLACE || this == DAMAGE;
    }

    /** Checks whether this fault applies only to multi-group hosts. */
    boolean needsHosts() {
        return this == SLOW_SYNC || destroysData();
    }

    /** Checks whether this fault needs each member to be in its own network namespace. */
    boolean isOfLinks() {
        return this == CUT || this == ONE_WAY || this == ISOLATE || this == RESET || this == SLOW_LINK;
    }
}
