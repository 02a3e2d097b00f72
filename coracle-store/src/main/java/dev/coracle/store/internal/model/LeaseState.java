package dev.coracle.store.internal.model;

import com.google.protobuf.ByteString;
import dev.coracle.store.Span;
import org.pcollections.TreePSet;

/**
 * A lease in the replicated state.
 *
 * @param leftMillis how long it lasts from its last command on
 * @param stamp the index of that command
 * @param ownedByKey whether a put with a TTL has made it, so that it ends when it has no key left
 */
public record LeaseState(
        long id, long ttlMillis, long leftMillis, long stamp, boolean ownedByKey, TreePSet<ByteString> keys) {
    private static final TreePSet<ByteString> NO_KEYS = TreePSet.empty(Span.ORDER);

    /** A lease without keys. */
    public LeaseState(long id, long ttlMillis, long leftMillis, long stamp, boolean ownedByKey) {
        this(id, ttlMillis, leftMillis, stamp, ownedByKey, NO_KEYS);
    }

    LeaseState withTime(long newLeftMillis, long newStamp) {
        return new LeaseState(id, ttlMillis, newLeftMillis, newStamp, ownedByKey, keys);
    }

    LeaseState withKeys(TreePSet<ByteString> newKeys) {
        return new LeaseState(id, ttlMillis, leftMillis, stamp, ownedByKey, newKeys);
    }
}
