package dev.coracle.store;

import com.google.protobuf.ByteString;

/**
 * An entry in the store: a key, its value and its metadata.
 *
 * @param createRevision the revision at which the key was created
 * @param modRevision the revision at which the key was last modified
 * @param version the number of puts since the key was created, starting at 1
 * @param lease the ID of the lease whose expiry deletes the key, or 0 if there is none
 */
public record KeyValue(
        ByteString key, ByteString value, long createRevision, long modRevision, long version, long lease) {}
