/**
 * Runs whole Raft clusters in simulated time under injected faults, and checks that the clients' histories are
 * linearizable.
 */
module dev.coracle.testkit {
    requires transitive dev.coracle;
    requires transitive dev.coracle.sim;
    requires transitive dev.coracle.store;
    requires org.slf4j;
    requires static ch.qos.logback.classic;
    requires static ch.qos.logback.core;
    requires static transitive org.jspecify;

    exports dev.coracle.testkit;
    exports dev.coracle.testkit.history;
}
