/**
 * A durable Raft node: the workers that drive the Raft core, and the interfaces to storage, network and state machine.
 */
@SuppressWarnings("module") // The compiler cannot find the modules in "exports ... to", which are built later.
module dev.coracle.node {
    requires transitive dev.coracle.raft;
    requires static transitive org.jspecify;
    requires static jdk.management;
    requires org.jctools.core;
    requires org.slf4j;

    exports dev.coracle.node;
    exports dev.coracle.node.host to
            dev.coracle,
            dev.coracle.testkit;
    exports dev.coracle.node.storage to
            dev.coracle,
            dev.coracle.commands,
            dev.coracle.contracts,
            dev.coracle.rocksdb,
            dev.coracle.sim,
            dev.coracle.wal;
    exports dev.coracle.node.text to
            dev.coracle,
            dev.coracle.cli,
            dev.coracle.commands,
            dev.coracle.entities,
            dev.coracle.junit,
            dev.coracle.metrics,
            dev.coracle.server,
            dev.coracle.spring,
            dev.coracle.store;
    exports dev.coracle.node.transport to
            dev.coracle,
            dev.coracle.cli,
            dev.coracle.etcd,
            dev.coracle.testkit,
            dev.coracle.examples,
            dev.coracle.server,
            dev.coracle.store,
            dev.coracle.transport.grpc,
            dev.coracle.transport.http,
            dev.coracle.transport.tcp;
}
