package dev.coracle.transport.grpc.internal.bundles;

import dev.coracle.transport.grpc.internal.wire.CallRequest;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The send window of a connection: the bundles that have not received any response yet. While it holds {@link #BUNDLES}
 * bundles, further requests wait and form the next bundle. Not thread-safe.
 *
 * <p>On a connection to a host, a group becomes overdue when a bundle with its requests times out of the window, and
 * stays so until its next response. An overdue group's requests do not count against the window, so a blocked group
 * delays the others only once.
 */
final class Window {
    /** The size of the window. With two, one bundle can be in transit while the leader commits the other. */
    static final int BUNDLES = 2;

    /** A bundle without a reply leaves the window after this time, so that slow requests do not hold up the others. */
    static final long OVERDUE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    /**
     * The maximum number of groups tracked as overdue. The limit is needed because a group that never responds again
     * stays in the set.
     */
    private static final int MAX_OVERDUE_GROUPS = 4096;

    /** The bundles without a response, oldest first. */
    private final ArrayDeque<SentCalls> bundles = new ArrayDeque<>();

    /** The cluster ids of the overdue groups. */
    private final Set<Long> overdue = new HashSet<>();

    /** The sum of the bundles' {@link SentCalls#counted}. */
    private int requests;

    /** Adds a bundle that has been sent, unless all its requests are for overdue groups. */
    void add(SentCalls bundle, List<CallRequest> sent) {
        bundle.counted = overdue.isEmpty()
                ? sent.size()
                : (int) sent.stream()
                        .filter(request -> !overdue.contains(request.clusterId()))
                        .count();
        if (bundle.counted > 0) {
            bundles.add(bundle);
            requests += bundle.counted;
        }
    }

    void remove(@Nullable SentCalls bundle) {
        if (bundle != null && bundles.remove(bundle)) {
            requests -= bundle.counted;
        }
    }

    void onReply(Call call) {
        if (!overdue.isEmpty()) {
            overdue.remove(call.clusterId);
        }
    }

    /**
     * Returns the maximum time that the waiting requests must still wait, or 0 if they may be sent. They may also be
     * sent once they number half of the requests in the window, since the leader may be delaying its batch for them.
     *
     * @param manyGroups whether the connection leads to a host
     */
    long waitNanos(int waiting, boolean manyGroups, long nowNanos) {
        while (bundles.size() >= BUNDLES && 2 * waiting < requests) {
            SentCalls oldest = bundles.element();
            long leftNanos = oldest.sentNanos + OVERDUE_NANOS - nowNanos;
            if (leftNanos > 0) {
                return leftNanos;
            }
            remove(oldest);
            if (manyGroups && overdue.size() < MAX_OVERDUE_GROUPS) {
                oldest.forEach(call -> overdue.add(call.clusterId));
            }
        }
        return 0;
    }
}
