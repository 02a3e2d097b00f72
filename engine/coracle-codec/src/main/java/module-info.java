/** Codecs for the wire formats of other Raft implementations: etcd, and the Rust libraries raft-rs and raftify. */
module dev.coracle.codec {
    requires transitive dev.coracle.raft;
    requires transitive com.google.protobuf;
    requires static transitive org.jspecify;

    exports dev.coracle.codec;
    exports dev.coracle.codec.raftify;
}
