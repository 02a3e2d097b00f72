package dev.coracle.node.internal.apply;

import java.time.Duration;
import java.util.ArrayDeque;

/** Measures how long committed entries wait to be applied, to within a tick or 2 % of the backlog's age. Loop thread only. */
public final class UnappliedAge {
    /** Marks are at least this fraction of the age apart, so a year of backlog needs about 1,000 of them. */
    private static final int PRECISION = 64;

    /** The entries after the previous mark, up to {@code index}, were known to be committed at {@code nanos}. */
    private record Mark(long index, long nanos) {}

    private final ArrayDeque<Mark> marks = new ArrayDeque<>();

    /** Records the current indexes, and returns the age of the oldest unapplied entry. */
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
