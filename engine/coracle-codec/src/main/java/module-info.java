/** Codecs for the wire formats of other Raft implementations: etcd, and the Rust libraries raft-rs and raftify. */
@SuppressWarnings("module") // The compiler cannot find the modules in "exports ... to", which are built later.
module dev.coracle.codec {
    requires transitive dev.coracle.raft;
    requires static transitive org.jspecify;

    exports dev.coracle.codec;
    exports dev.coracle.codec.raftify;
    exports dev.coracle.codec.internal to
            dev.coracle,
            dev.coracle.etcd,
            dev.coracle.rocksdb,
            dev.coracle.store,
            dev.coracle.testkit,
            dev.coracle.transport.grpc,
            dev.coracle.transport.http,
            dev.coracle.transport.tcp,
            dev.coracle.wal;
}
