package dev.coracle.etcd.internal.wire;

import dev.coracle.codec.CodecException;

/** Parses a request from untrusted bytes. */
@FunctionalInterface
public interface RequestParser<T> {
    T parse(byte[] bytes) throws CodecException;
}
