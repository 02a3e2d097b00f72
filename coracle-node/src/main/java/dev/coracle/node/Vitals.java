package dev.coracle.node;

import java.time.Duration;
import java.util.List;

/**
 * Early signs of trouble in a node and its cluster. Later versions may add components: use the accessors.
 *
 * @param silentPeers on a leader, the members that have not answered for two election timeouts, ascending by id; empty on
 *     other nodes, which hear only the leader
 * @param toleratedFailures on a leader, how many more voters may fail before commits stop; -1 on other nodes. A voter counts
 *     as failed while it is silent, or takes more than three election timeouts to store committed entries
 * @param unappliedAge for how long the oldest unapplied entry has been known to be committed; zero if there is none
 * @param usableBytes the free space on the log's disk, or -1 if it is unknown
 */
public record Vitals(List<Long> silentPeers, int toleratedFailures, Duration unappliedAge, long usableBytes) {
    /** The vitals of a node that reports none. */
    public static final Vitals UNKNOWN = new Vitals(List.of(), -1, Duration.ZERO, -1);

    /** Copies the list. */
    public Vitals {
        silentPeers = List.copyOf(silentPeers);
    }
}
