package dev.coracle.internal.requests.route;

import dev.coracle.internal.requests.rpc.MemberList;
import dev.coracle.internal.requests.rpc.RpcClientUtils;
import dev.coracle.node.Failure;

/**
 * The member to which a {@link LeaderLocator} has directed one attempt of a request. Through this interface the attempt
 * learns about leader changes, and reports its outcome back to the locator. Thread-safe.
 */
public interface RequestDestination {
    RequestTargetMember target();

    /** Returns the ID of the presumed leader, which is a host ID if the group runs on multi-group hosts. */
    long leader();

    /** Converts a member ID to the kind of ID that {@link #leader} returns, which is a host ID for hosted groups. */
    default long leaderOf(long memberId) {
        return memberId;
    }

    /** Returns whether this destination may forward the request to the leader instead of performing it. */
    boolean relays();

    /** Returns whether this destination responds from its own state, which may be stale. */
    default boolean servesOwnState() {
        return false;
    }

    /** Returns whether the {@code LeaderLocator} would still choose this destination for a new request. */
    boolean isCurrent();

    /** Returns whether the {@code LeaderLocator} has learned of a different leader since it chose this destination. */
    boolean isReplaced();

    /**
     * Returns whether this destination claims to be the leader in the given response to a request for the member list.
     */
    boolean leads(MemberList reply);

    /** Called by the timer on every tick while the response to an attempt is overdue. */
    default void onOverdue() {}

    /**
     * Called when an attempt has succeeded. {@code relayedTo} is the member to which this destination forwarded the
     * request, or 0 if it did not forward the request.
     */
    default void onSuccess(long relayedTo) {}

    /** Called when the target is not the leader, has stopped, or is unreachable. */
    default void onRefusal(Failure failure) {}

    default Failure failureOf(Throwable error) {
        return RpcClientUtils.leaderFailure(error, leader());
    }
}
