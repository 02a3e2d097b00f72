/** Replicated state machines on Raft, with membership changes, forwarding to the leader and linearizable reads. */
@SuppressWarnings("module") // The modules in "exports ... to" are compiled later.
module dev.coracle {
    requires transitive dev.coracle.node;
    requires transitive dev.coracle.codec;
    requires transitive dev.coracle.transport.tcp;
    requires dev.coracle.wal;
    requires com.google.gson;
    requires org.slf4j;
    requires static java.sql;
    requires static jdk.management;
    requires static transitive org.jspecify;

    exports dev.coracle;
    exports dev.coracle.effects;
    exports dev.coracle.internal.access to
            dev.coracle.entities,
            dev.coracle.etcd,
            dev.coracle.junit,
            dev.coracle.server,
            dev.coracle.spring,
            dev.coracle.store,
            dev.coracle.testkit;
    exports dev.coracle.internal.foundation.extension to
            dev.coracle.entities,
            dev.coracle.metrics,
            dev.coracle.store,
            dev.coracle.testkit;
    exports dev.coracle.internal.foundation.future to
            dev.coracle.store;
    exports dev.coracle.internal.foundation.records to
            dev.coracle.entities,
            dev.coracle.store;
    exports dev.coracle.internal.foundation.settings to
            dev.coracle.cli,
            dev.coracle.commands,
            dev.coracle.store;
    exports dev.coracle.internal.foundation.world to
            dev.coracle.junit,
            dev.coracle.store,
            dev.coracle.testkit;
    exports dev.coracle.internal.management.status to
            dev.coracle.commands,
            dev.coracle.metrics;
    exports dev.coracle.internal.requests.command to
            dev.coracle.entities;
}
