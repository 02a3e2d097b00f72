package dev.coracle.testkit.internal.nemesis;

import java.util.SplittableRandom;

/**
 * Lets the code that injects a fault send extra client requests, in addition to the regular workload. That code chooses
 * which member gets the requests, and when.
 */
public interface ExtraRequestSender {
    /** Sends a burst of {@code times} concurrent client requests to the member on {@code host}. */
    void ask(int host, int times, SplittableRandom random);

    /**
     * Sends read queries to the member on {@code host}, to catch stale reads. The answers are recorded in the history
     * of client operations, which is later checked for linearizability.
     */
    void readAll(int host);
}
