package dev.coracle.node.internal.apply;

import java.time.Duration;
import java.util.ArrayDeque;

/**
 * Measures how long the oldest committed entry has been waiting to be applied. The error is at most one tick or 2 % of
 * the result. Used only by the node's event loop.
 */
public final class ApplyLagTracker {
    /**
     * Limits how often the commit index is sampled. The interval between samples is at least the age of the oldest
     * unapplied entry divided by this number. The longer an entry waits, the rarer the samples become, so even a very
     * long wait needs little memory.
     */
    private static final int PRECISION = 64;

    /**
     * A sample of the commit index: the entries up to {@code index} were known to be committed at the time
     * {@code nanos}.
     */
    private record Mark(long index, long nanos) {}

    private final ArrayDeque<Mark> marks = new ArrayDeque<>();

    /**
     * Records the current commit and applied indexes, and returns the age of the oldest committed entry that is not yet
     * applied.
     */
    public Duration update(long commit, long applied, long nowNanos) {
        while (!marks.isEmpty() && marks.getFirst().index <= applied) {
            marks.removeFirst();
        }
        long ageNanos = marks.isEmpty() ? 0 : nowNanos - marks.getFirst().nanos;
        Mark last = marks.peekLast();
        if (last == null ? commit > applied : commit > last.index && nowNanos - last.nanos > ageNanos / PRECISION) {
            marks.addLast(new Mark(commit, nowNanos));
        }
        return Duration.ofNanos(ageNanos);
    }
}
