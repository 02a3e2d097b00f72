/** The Raft algorithm as a pure state machine, without clocks, threads, files or sockets. */
@SuppressWarnings("module") // The compiler cannot find the modules in "exports ... to", which are built later.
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
