package dev.coracle.internal.route;

import dev.coracle.internal.rpc.Calls;
import dev.coracle.internal.rpc.MemberList;
import dev.coracle.node.Failure;

/** Where a {@link Locator} has sent a try. It tells the try what it has learned since, and learns from it. Thread-safe. */
public interface Destination {
    Target target();

    /** The member or host that is expected to perform the try. */
    long leader();

    /** What {@link #leader} would be if this member led. */
    default long leaderOf(long memberId) {
        return memberId;
    }

    /** Whether the target may pass the try on to the leader. */
    boolean relays();

    /** Whether new tries would still go here. */
    boolean isCurrent();

    /** Whether another leader is known. */
    boolean isReplaced();

    /** Whether the target leads according to its own reply. */
    boolean leads(MemberList reply);

    /** Called by the timer in each tick in which a try is overdue. */
    default void onOverdue() {}

    /** Called when a try was performed: by the member {@code relayedTo}, or by the target if that is 0. */
    default void onSuccess(long relayedTo) {}

    /** Called when the target does not lead, has stopped or cannot be reached. */
    default void onRefusal(Failure failure) {}

    default Failure failureOf(Throwable error) {
        return Calls.leaderFailure(error, leader());
    }
}
