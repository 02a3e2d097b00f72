package dev.coracle.store;

import com.google.protobuf.ByteString;

/**
 * A key with its value.
 *
 * @param createRevision the revision that created the key
 * @param modRevision the revision that changed it last
 * @param version 1 when the key is created, and one more with each put
 * @param lease the lease at whose end the key is deleted, or 0
 */
public record KeyValue(
        ByteString key, ByteString value, long createRevision, long modRevision, long version, long lease) {}
