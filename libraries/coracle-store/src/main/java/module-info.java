/** Distributed locks, leader elections, maps and counters, built on a replicated key-value store. */
@SuppressWarnings("module") // The targets of the qualified exports are built later, so the compiler cannot find them.
module dev.coracle.store {
    requires transitive com.google.protobuf;
    requires transitive dev.coracle;
    requires org.pcollections;
    requires org.slf4j;
    requires static transitive org.jspecify;

    exports dev.coracle.store;
    exports dev.coracle.store.internal.access to
            dev.coracle.testkit;
    exports dev.coracle.store.internal.client to
            dev.coracle.etcd,
            dev.coracle.testkit;
    exports dev.coracle.store.internal.facade to
            dev.coracle.cli,
            dev.coracle.etcd,
            dev.coracle.junit,
            dev.coracle.testkit;
    exports dev.coracle.store.internal.member to
            dev.coracle.etcd,
            dev.coracle.testkit;
    exports dev.coracle.store.internal.model to
            dev.coracle.etcd,
            dev.coracle.testkit;
    exports dev.coracle.store.internal.wire to
            dev.coracle.etcd,
            dev.coracle.testkit;
}
