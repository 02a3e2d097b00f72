package dev.coracle.etcd.internal.wire;

import dev.coracle.codec.CodecException;

/** Reads a request from bytes that nobody vouches for. */
@FunctionalInterface
public interface Parser<T> {
    T parse(byte[] bytes) throws CodecException;
}
