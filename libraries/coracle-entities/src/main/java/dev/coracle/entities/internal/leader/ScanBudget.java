package dev.coracle.entities.internal.leader;

import java.util.concurrent.TimeUnit;

/**
 * Divides the time for scans among the shard replicas that share a set of processors. While commands are running, scans
 * get an eighth of each replica's time and a sixteenth of the processors. Otherwise they get half of the processors.
 * Thread-safe.
 *
 * <p>A search starts its steps on all shards together, so they spend most of their time waiting for a processor. The
 * replicas therefore share one account, which is charged for no more steps at a time than there are processors.
 */
public final class ScanBudget {
    public static final ScanBudget PROCESS = new ScanBudget(Runtime.getRuntime().availableProcessors());

    /** Limits a pause, so that waiting steps get a response before their timeout. */
    private static final long MAX_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(400);

    /** Commands count as running for this long after a batch. */
    private static final long BUSY_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final int processors;
    private volatile long busyUntilNanos = Long.MIN_VALUE;

    /** The number of replicas that have been scanning since {@link #chargedNanos}. */
    private int scanning;

    private long chargedNanos;

    /** The time at which the scans so far will have taken no more than their share. */
    private long paidNanos = Long.MIN_VALUE;

    public ScanBudget(int processors) {
        this.processors = processors;
    }

    /** Records that a replica has applied a batch. */
    public void onBatch(long nowNanos) {
        busyUntilNanos = nowNanos + BUSY_NANOS;
    }

    /** Records that a replica begins to scan. The caller must call {@link #end} afterwards. */
    synchronized void begin(long nowNanos) {
        charge(nowNanos);
        scanning++;
    }

    /** Records that a replica has stopped scanning, and returns how long it must pause. */
    synchronized long end(long beginNanos, long nowNanos) {
        charge(nowNanos);
        scanning--;
        long workNanos = nowNanos - beginNanos;
        long pauseNanos = Math.max(workNanos * (slowdown(nowNanos) - 1), paidNanos - nowNanos);
        // Steps take no time in a simulation, which must not depend on the other clocks in its process.
        return workNanos == 0 ? 0 : Math.min(MAX_PAUSE_NANOS, pauseNanos);
    }

    private void charge(long nowNanos) {
        if (scanning > 0) {
            long workNanos = (nowNanos - chargedNanos) * Math.min(scanning, processors);
            long costNanos = 2 * workNanos * slowdown(nowNanos) / processors;
            paidNanos = Math.min(nowNanos + MAX_PAUSE_NANOS, Math.max(paidNanos, chargedNanos) + costNanos);
        }
        chargedNanos = nowNanos;
    }

    private int slowdown(long nowNanos) {
        return nowNanos < busyUntilNanos ? 8 : 1;
    }
}
