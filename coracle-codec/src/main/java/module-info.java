/**
 * Codecs for the wire formats of other Raft implementations: etcd's raftpb, the eraftpb of raft-rs, and the Rust
 * library raftify's service.
 */
module dev.coracle.codec {
    requires transitive dev.coracle.raft;
    requires transitive com.google.protobuf;
    requires static transitive org.jspecify;

    exports dev.coracle.codec;
    exports dev.coracle.codec.raftify;
}
