package dev.coracle.lab.bench;

import dev.coracle.raft.quorum.IdSet;
import dev.coracle.raft.tracker.Configuration;
import dev.coracle.raft.tracker.ProgressTracker;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;

/** Measures how a leader computes the commit index after each acknowledgment. */
@State(Scope.Thread)
public class QuorumBenchmark {
    /** The number of voters, or "joint" for a joint configuration of two sets of three that share one voter. */
    @Param({"3", "5", "7", "joint"})
    public String voters = "3";

    private Configuration configuration = Configuration.EMPTY;
    private ProgressTracker tracker = new ProgressTracker(1, 0);
    private long index;
    private int turn;

    /** Builds the voter configuration and the progress tracker for the benchmark. */
    @Setup
    public void configure() {
        configuration = voters.equals("joint")
                ? new Configuration(IdSet.of(1, 2, 3), IdSet.of(3, 4, 5), false, IdSet.EMPTY, IdSet.EMPTY)
                : new Configuration(firstIds(Integer.parseInt(voters)), IdSet.EMPTY, false, IdSet.EMPTY, IdSet.EMPTY);
        tracker = new ProgressTracker(1, 0);
        for (int i = 0; i < configuration.members().size(); i++) {
            tracker.add(configuration.members().at(i), 1, true);
        }
    }

    private static IdSet firstIds(int count) {
        long[] ids = new long[count];
        for (int i = 0; i < count; i++) {
            ids[i] = i + 1L;
        }
        return IdSet.of(ids);
    }

    /**
     * Lets the next voter acknowledge a new highest index, and recomputes the commit index.
     *
     * @return the commit index
     */
    @Benchmark
    public long acknowledgeAndCommit() {
        tracker.at(turn).maybeUpdate(++index);
        turn = turn + 1 == tracker.size() ? 0 : turn + 1;
        return configuration.committedIndex(tracker);
    }
}
