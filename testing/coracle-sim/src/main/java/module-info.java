/** Clusters in simulated time. */
module dev.coracle.sim {
    requires transitive dev.coracle.raft;
    requires transitive dev.coracle.node;
    requires dev.coracle.codec;
    requires static transitive org.jspecify;

    exports dev.coracle.sim;
}
