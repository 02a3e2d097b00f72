package dev.coracle.store.internal.model;

import com.google.protobuf.ByteString;
import dev.coracle.store.Span;
import org.pcollections.TreePSet;

/**
 * A lease, as stored in the replicated state.
 *
 * @param leftMillis the time that the lease had left when a command last updated it
 * @param stamp the log index of the last command that updated the lease's time
 * @param ownedByKey whether the lease was created implicitly by a put with a TTL. Such a lease ends when its last key
 *     is removed
 */
public record LeaseState(
        long id, long ttlMillis, long leftMillis, long stamp, boolean ownedByKey, TreePSet<ByteString> keys) {
    private static final TreePSet<ByteString> NO_KEYS = TreePSet.empty(Span.ORDER);

    /** Creates a lease with no keys attached. */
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
