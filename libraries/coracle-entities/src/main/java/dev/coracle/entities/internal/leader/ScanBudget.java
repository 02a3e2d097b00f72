package dev.coracle.entities.internal.leader;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;

/** Divides the time for scans among the shard replicas that share a set of processors. Thread-safe. */
public final class ScanBudget {
    public static final ScanBudget PROCESS = new ScanBudget(Runtime.getRuntime().availableProcessors());

    /** The number of batches that these replicas have applied, which shows whether commands are running. */
    public final LongAdder batches = new LongAdder();

    final Set<ScanQueue> scanning = ConcurrentHashMap.newKeySet();
    private final int processors;

    public ScanBudget(int processors) {
        this.processors = processors;
    }

    /**
     * Returns how long a replica must pause after it has scanned for the given time. While commands are running, scans
     * get an eighth of each replica's time and a sixteenth of the processors. Otherwise they get half of the processors.
     */
    long pauseNanos(long workNanos, boolean hasCommands) {
        double slowdown = Math.max(1, 2.0 * scanning.size() / processors) * (hasCommands ? 8 : 1);
        return (long) (workNanos * (slowdown - 1));
    }
}
