package dev.coracle.store.internal.model;

import com.google.protobuf.ByteString;
import dev.coracle.store.Span;
import org.pcollections.TreePSet;

/**
 * A lease in the replicated state.
 *
 * @param leftMillis the lease's remaining time, as of its last command
 * @param stamp the log index of the lease's last command
 * @param ownedByKey whether a put with a TTL created the lease, in which case it ends when it has no key left
 */
public record LeaseState(
        long id, long ttlMillis, long leftMillis, long stamp, boolean ownedByKey, TreePSet<ByteString> keys) {
    private static final TreePSet<ByteString> NO_KEYS = TreePSet.empty(Span.ORDER);

    /** Creates a lease without keys. */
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
