package dev.coracle.node;

import java.time.Duration;
import java.util.List;

/**
 * Early signs of trouble in a node and its cluster. Later versions may add components, so use the accessors rather than
 * the constructor or a record pattern.
 *
 * @param silentPeers on a leader, the ascending ids of the members that have not answered for two election timeouts;
 *     empty on other nodes
 * @param toleratedFailures on a leader, how many more voters may fail before commits stop; -1 on other nodes. A voter
 *     counts as failed while it is silent, or takes more than three election timeouts to store committed entries. It is 0
 *     while the leader's own state machine hangs
 * @param unappliedAge how long the oldest unapplied entry has been known to be committed; zero if there is none
 * @param usableBytes the free space on the log's disk, or -1 if it is unknown
 */
public record Vitals(List<Long> silentPeers, int toleratedFailures, Duration unappliedAge, long usableBytes) {
    /** The value used when a node does not report these health indicators. */
    public static final Vitals UNKNOWN = new Vitals(List.of(), -1, Duration.ZERO, -1);

    /** Creates an instance with an immutable copy of {@code silentPeers}. */
    public Vitals {
        silentPeers = List.copyOf(silentPeers);
    }
}
