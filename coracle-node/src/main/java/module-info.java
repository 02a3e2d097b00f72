/** A durable Raft node: the agents around the core, and the seams to log, snapshots, network and state machine. */
@SuppressWarnings("module") // those who are named here are built after the node, so the compiler cannot find them
module dev.coracle.node {
    requires transitive dev.coracle.raft;
    requires static transitive org.jspecify;
    requires static jdk.management;
    requires org.jctools.core;
    requires org.slf4j;

    exports dev.coracle.node;
    exports dev.coracle.node.transport to
            dev.coracle,
            dev.coracle.cli,
            dev.coracle.etcd,
            dev.coracle.examples,
            dev.coracle.server,
            dev.coracle.transport.grpc,
            dev.coracle.transport.http;
}
