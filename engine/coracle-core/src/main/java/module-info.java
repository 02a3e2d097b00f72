/** The Raft algorithm as a pure state machine, without clocks, threads, files or sockets. */
module dev.coracle.raft {
    requires static transitive org.jspecify;

    exports dev.coracle.raft;
}
