package dev.coracle.node;

import java.time.Duration;
import java.util.List;

/**
 * Health indicators of a node and its cluster that give early warning of problems. Later versions may add components,
 * so use the accessors rather than the constructor or a record pattern.
 *
 * @param silentPeers on a leader, the sorted IDs of the members that have not responded for two election timeouts;
 *     empty on other nodes
 * @param toleratedFailures on a leader, the number of additional voters that can fail before commits stop; -1 on other
 *     nodes. A voter counts as failed while it is unresponsive, or takes more than three election timeouts to store
 *     committed entries. The value is 0 while the leader's own state machine hangs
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
