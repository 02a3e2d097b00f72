/**
 * Codecs for the Raft core's types in the wire formats of other implementations. {@link dev.coracle.codec.EtcdCodec}
 * implements etcd's {@code raftpb}, {@link dev.coracle.codec.RaftRsCodec} implements the {@code eraftpb} of raft-rs,
 * and {@link dev.coracle.codec.Bincode} implements the serialization format of the Rust library raftify.
 *
 * <p>All codecs are stateless and thread-safe. Input is never trusted: invalid bytes cause a
 * {@link dev.coracle.codec.CodecException}, and every length is checked against the available input before it is used.
 */
@NullMarked
package dev.coracle.codec;

import org.jspecify.annotations.NullMarked;
