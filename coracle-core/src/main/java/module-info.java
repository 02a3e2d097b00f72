/** The Raft algorithm as a pure state machine, without clocks, threads, files or sockets. */
@SuppressWarnings("module") // The targets of the qualified exports are built later, so the compiler cannot find them.
module dev.coracle.raft {
    requires static transitive org.jspecify;

    exports dev.coracle.raft;
    exports dev.coracle.raft.confchange to
            dev.coracle.sim;
    exports dev.coracle.raft.quorum to
            dev.coracle.sim,
            dev.coracle.benchmarks;
    exports dev.coracle.raft.tracker to
            dev.coracle.sim,
            dev.coracle.benchmarks;
}
