/**
 * The wire formats of other Raft implementations. {@link dev.coracle.codec.Dialect} selects a cluster's protocol,
 * {@link dev.coracle.codec.EtcdConfChangeCodec} encodes configuration changes as etcd does, and
 * {@link dev.coracle.codec.Bincode} implements the serialization format of the Rust library raftify.
 *
 * <p>All codecs are stateless and thread-safe. Input is never trusted: invalid bytes cause a
 * {@link dev.coracle.codec.CodecException}, and every length is checked against the available input before it is used.
 */
@NullMarked
package dev.coracle.codec;

import org.jspecify.annotations.NullMarked;
