package dev.coracle.store;

import com.google.protobuf.ByteString;
import java.time.Duration;
import java.util.List;

/**
 * A point-in-time view of a lease. When a lease expires or is revoked, its keys are deleted atomically.
 *
 * @param ttl the time to live, which starts again at each renewal
 * @param remaining the approximate time until expiry. To know how long the lease is guaranteed to last, add the TTL to
 *     the time at which you sent the last successful renewal
 * @param keys the keys attached to the lease, if they were requested
 */
public record Lease(long id, Duration ttl, Duration remaining, List<ByteString> keys) {
    /** Creates a lease view with an unmodifiable copy of the keys. */
    public Lease {
        keys = List.copyOf(keys);
    }
}
