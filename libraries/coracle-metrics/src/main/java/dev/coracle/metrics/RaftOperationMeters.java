package dev.coracle.metrics;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/** The timers and counters for a member's log syncs, commits, applies and snapshots, in one registry. */
final class RaftOperationMeters {
    /**
     * The histogram bucket boundaries, which double from 125 microseconds to about 8 seconds. They are a superset of
     * etcd's buckets, which start at one millisecond.
     */
    private static final Duration[] BUCKETS = IntStream.range(0, 17)
            .mapToObj(i -> Duration.ofNanos(125_000L << i))
            .toArray(Duration[]::new);

    private final Timer syncs;
    private final Counter writtenBytes;
    private final Timer commits;
    private final Timer applies;
    private final Timer snapshots;
    private final Counter failedSnapshots;

    RaftOperationMeters(MeterRegistry registry, Tags tags) {
        syncs = timer(
                "etcd.disk.wal.fsync.duration",
                "How long a sync of the log takes. Each command waits for one on a majority of the members.",
                tags,
                registry);
        writtenBytes = Counter.builder("etcd.disk.wal.write.bytes")
                .description(
                        "Bytes written to the log. If syncs are slow and this rate is low, the disk is the cause, not the load.")
                .tags(tags)
                .register(registry);
        commits = timer(
                "coracle.commit.duration",
                "From the arrival of a command at the leader to its commit, for the oldest command of each batch. Slow"
                        + " commits with fast syncs on all members point to the network.",
                tags,
                registry);
        applies = timer(
                "coracle.apply.duration",
                "How long the state machine takes for a batch of commands. Reads and later commands wait for it.",
                tags,
                registry);
        snapshots = timer(
                "etcd.debugging.snap.save.total.duration",
                "How long it takes to write a snapshot, during which snapshot and log share the disk.",
                tags,
                registry);
        failedSnapshots = Counter.builder("coracle.snapshot.save.failures")
                .description(
                        "Snapshots that could not be written. The log grows until one succeeds; the member's log says why.")
                .tags(tags)
                .register(registry);
    }

    static Timer timer(String name, String description, Tags tags, MeterRegistry registry) {
        return Timer.builder(name)
                .description(description)
                .tags(tags)
                .serviceLevelObjectives(BUCKETS)
                .register(registry);
    }

    void synced(long nanos, long bytes) {
        syncs.record(nanos, TimeUnit.NANOSECONDS);
        writtenBytes.increment((double) bytes);
    }

    void committed(long nanos) {
        commits.record(nanos, TimeUnit.NANOSECONDS);
    }

    void applied(long nanos) {
        applies.record(nanos, TimeUnit.NANOSECONDS);
    }

    void snapshotWritten(long nanos, boolean failed) {
        if (failed) {
            failedSnapshots.increment();
        } else {
            snapshots.record(nanos, TimeUnit.NANOSECONDS);
        }
    }
}
