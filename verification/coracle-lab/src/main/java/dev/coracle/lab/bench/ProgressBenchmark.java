package dev.coracle.lab.bench;

import dev.coracle.raft.tracker.Inflights;
import dev.coracle.raft.tracker.Progress;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;

/** Measures a leader's progress tracking for one append and its acknowledgment. */
@State(Scope.Thread)
public class ProgressBenchmark {
    private static final int MAX_INFLIGHT = 256;
    private static final int ENTRIES = 64;
    private static final int BYTES = 1024;

    /** The number of appends that are already in flight before each operation. */
    @Param({"0", "255"})
    public int inFlight = 0;

    private Progress progress = newMember();

    private static Progress newMember() {
        return new Progress(1, new Inflights(MAX_INFLIGHT, 0));
    }

    /** Creates a follower's progress with {@code inFlight} appends in flight. */
    @Setup
    public void fill() {
        progress = newMember();
        progress.becomeReplicate();
        for (int i = 0; i < inFlight; i++) {
            progress.sentEntries(ENTRIES, BYTES);
        }
    }

    /**
     * Records one sent append, and acknowledges the oldest append in flight.
     *
     * @return the follower's match index
     */
    @Benchmark
    public long sendAndAcknowledge() {
        progress.sentEntries(ENTRIES, BYTES);
        progress.maybeUpdate(progress.match() + ENTRIES);
        progress.inflights().freeUpTo(progress.match());
        return progress.match();
    }

    int inFlight() {
        return progress.inflights().count();
    }
}
