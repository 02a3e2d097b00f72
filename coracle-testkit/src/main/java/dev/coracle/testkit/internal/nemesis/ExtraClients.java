package dev.coracle.testkit.internal.nemesis;

import java.util.SplittableRandom;

/** Lets a fault send client requests to a chosen member at a chosen moment, in addition to the regular workload. */
public interface ExtraClients {
    /** Sends {@code times} requests at once to the member on a host. */
    void ask(int host, int times, SplittableRandom random);

    /**
     * Sends read queries to the member on a host. If the member answers from a stale state, the recorded history will
     * reveal that.
     */
    void readAll(int host);
}
