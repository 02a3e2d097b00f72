package dev.coracle.internal.requests.rpc;

import dev.coracle.internal.foundation.base.MemberIds;
import org.jspecify.annotations.Nullable;

/**
 * A request for one particular member. A stale host name can lead a call to a different member of the same cluster,
 * whose {@link RpcTable} then fails the call like a broken connection, so that the sender may retry it.
 */
public interface AddressedRequest {
    /** Returns the ID of the intended receiver, or 0 or null for any member. */
    @Nullable
    Long receiver();

    /** Returns the error for a request that has reached the given member by mistake. */
    static String mistaken(long actualId) {
        return MemberIds.nameOf(actualId) + " listens there";
    }
}
