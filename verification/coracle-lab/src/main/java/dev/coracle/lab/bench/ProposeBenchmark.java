package dev.coracle.lab.bench;

import dev.coracle.raft.Entry;
import java.util.ArrayList;
import java.util.List;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;

/** Measures the time from a proposal until all members have applied it. */
@State(Scope.Thread)
public class ProposeBenchmark {
    private static final int BYTES = 16;

    /** The number of members in the cluster. */
    @Param({"1", "3"})
    public int cores = 1;

    /** The number of entries per proposal. */
    @Param({"1", "64"})
    public int entries = 1;

    private InMemoryRaftCluster cluster = new InMemoryRaftCluster(1);

    /** The list of entries to propose. It is reused, as in a node, because the core does not keep the list. */
    private final List<Entry> batch = new ArrayList<>();

    /** Sets up the benchmark by creating an in-memory cluster with an elected leader. */
    @Setup
    public void elect() {
        cluster = new InMemoryRaftCluster(cores);
    }

    /**
     * Makes one proposal, and runs the cluster until every member has committed and applied it. No other proposal is in
     * flight meanwhile.
     *
     * @return the log index of the proposal's last entry
     */
    @Benchmark
    public long untilApplied() {
        batch.clear();
        for (int i = 0; i < entries; i++) {
            batch.add(Entry.normal(new byte[BYTES]));
        }
        return cluster.propose(batch);
    }

    /** Returns the highest log index that all members have applied. */
    long appliedByAll() {
        return cluster.appliedByAll();
    }

    /** Returns the number of entries in each member's log. */
    long storedEntries() {
        return cluster.storedEntries();
    }
}
