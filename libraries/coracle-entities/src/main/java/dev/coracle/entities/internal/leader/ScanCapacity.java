package dev.coracle.entities.internal.leader;

import dev.coracle.RaftException;
import dev.coracle.internal.foundation.extension.EntityReadCounters;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/**
 * Determines how many scans a queue may hold. The capacity is an amount of work, so it is larger for short
 * scans. Not thread-safe.
 */
public final class ScanCapacity {
    /** The number of scans that take turns. The others wait, so that an overloaded queue still finishes some scans. */
    public static final int MAX_ACTIVE = 8;

    static final int MAX_SCANS = 256;

    /** The number of steps that the queued scans may need in total, if each is as long as the active ones. */
    private static final int MAX_BACKLOG_STEPS = 400;

    /** An overload ends when a scan arrives at an almost empty queue that has refused nothing for this long. */
    private static final long CALM_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** After this many refusals, the capacity falls to a quarter, so that little is left when the searches stop. */
    private final int overloadRefusals;

    /** The number of scans that still fit during an overload, however long they are. */
    private final int overloadMinimum;

    private long recentRefusals;
    private long lastRefusalNanos;

    private ScanCapacity(int overloadRefusals, int overloadMinimum) {
        this.overloadRefusals = overloadRefusals;
        this.overloadMinimum = overloadMinimum;
    }

    static ScanCapacity ofShard() {
        return new ScanCapacity(32, 2);
    }

    /** Returns a capacity that is stricter in an overload, because each caller sees only its own part of the load. */
    public static ScanCapacity ofCaller() {
        return new ScanCapacity(8, 1);
    }

    public boolean isOverloaded() {
        return recentRefusals >= overloadRefusals;
    }

    /** Records that a scan has entered the queue, which now has the given size. */
    public void onArrival(int size, long nowNanos) {
        if (size <= 2 && nowNanos - lastRefusalNanos >= CALM_NANOS) {
            recentRefusals = 0;
        }
    }

    /**
     * Returns the current capacity. Estimates a scan's length from the median active scan, or from the longest during an
     * overload.
     *
     * @param steps the number of steps that each active scan has run, in descending order
     */
    public int limit(IntStream steps) {
        int length = steps.skip(isOverloaded() ? 0 : MAX_ACTIVE / 2).findFirst().orElse(0);
        int scans = MAX_BACKLOG_STEPS / Math.max(1, length);
        return Math.min(MAX_SCANS, isOverloaded() ? Math.max(overloadMinimum, scans / 4) : Math.max(MAX_ACTIVE, scans));
    }

    public void onRefusal(long nowNanos) {
        lastRefusalNanos = nowNanos;
        recentRefusals++;
    }

    /** Counts a refusal towards an overload, and returns its {@linkplain #refusal failure}. */
    public RaftException refuse(String message, long nowNanos) {
        onRefusal(nowNanos);
        return refusal(message);
    }

    /** Returns the failure for a refused search, and counts it in the metrics. */
    public static RaftException refusal(String message) {
        EntityReadCounters.REFUSED_SCANS.increment();
        return new RaftException(RaftException.Kind.OVERLOADED, RaftException.Certainty.RETRY, null, message, null);
    }
}
