package dev.coracle.lab.bench;

import dev.coracle.raft.RawNode;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;

/** Measures the cost of a tick for a follower and for a leader. */
public class TickBenchmark {
    /** A follower that receives no messages. */
    @State(Scope.Thread)
    public static class Follower {
        private RawNode core = new InMemoryRaftCluster(3).core(1);

        /** Creates a follower whose election timer does not expire during an iteration. */
        @Setup(Level.Iteration)
        public void start() {
            core = new InMemoryRaftCluster(3).core(1);
            core.setElectionTimeout(Integer.MAX_VALUE);
        }
    }

    /** A leader whose followers do not answer. */
    @State(Scope.Thread)
    public static class Leader {
        /** The number of members in the leader's cluster. */
        @Param({"3", "5"})
        public int cores = 3;

        private RawNode core = new InMemoryRaftCluster(3).core(0);

        /** Creates a cluster, and elects its leader. */
        @Setup
        public void elect() {
            core = new InMemoryRaftCluster(cores).core(0);
        }
    }

    /**
     * Measures one tick of a follower, which only increments a counter.
     *
     * @return whether the tick produced work, which it never does here
     */
    @Benchmark
    public boolean follower(Follower follower) {
        return follower.core.tick();
    }

    /**
     * Measures one tick of a leader that triggers heartbeats, including the creation of the Ready that contains them.
     *
     * @return the number of heartbeats
     */
    @Benchmark
    public int leader(Leader leader) {
        leader.core.tick();
        return leader.core.ready().messages().size();
    }
}
