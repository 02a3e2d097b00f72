package dev.coracle.transport.tcp.internal.bundles;

import dev.coracle.transport.tcp.internal.wire.CallRequest;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The send window of a connection, which consists of the bundles (batches of requests) that have not received any
 * response yet. While the window contains {@link #BUNDLES} bundles, new requests are queued for the next bundle. Not
 * thread-safe.
 *
 * <p>On a connection to a multi-group host, one blocked Raft group must not keep delaying the others. If a bundle gets
 * no response in time, its groups are therefore marked as overdue until they respond again, and requests for overdue
 * groups do not count toward the window.
 */
final class RequestSendWindow {
    /**
     * The maximum number of bundles (batches of requests) that may be awaiting their first response. With two, one
     * bundle can be in transit while the leader commits the other.
     */
    static final int BUNDLES = 2;

    /**
     * How long a bundle (a batch of requests) may go without a response before it stops counting toward the limit on
     * unanswered bundles. This keeps slow requests from delaying later ones.
     */
    static final long OVERDUE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    /**
     * The maximum number of Raft groups that are recorded as slow to respond. Without a limit, groups that never
     * respond again would accumulate forever.
     */
    private static final int MAX_OVERDUE_GROUPS = 4096;

    /** The bundles (batches of requests) that have been sent but have not received any response, oldest first. */
    private final ArrayDeque<SentRequestBatch> bundles = new ArrayDeque<>();

    /**
     * The Raft groups that did not respond to a batch of requests in time, and have not responded since. Each group is
     * identified by its cluster ID.
     */
    private final Set<Long> overdue = new HashSet<>();

    /**
     * The number of sent requests that count as unanswered: the sum of {@link SentRequestBatch#counted} over all
     * tracked batches.
     */
    private int requests;

    /**
     * Starts to count a sent bundle (a batch of requests) as unanswered. Does nothing if all its requests are for Raft
     * groups that are already known to be slow.
     */
    void add(SentRequestBatch bundle, List<CallRequest> sent) {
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

    void remove(@Nullable SentRequestBatch bundle) {
        if (bundle != null && bundles.remove(bundle)) {
            requests -= bundle.counted;
        }
    }

    void onReply(OutgoingRequest call) {
        if (!overdue.isEmpty()) {
            overdue.remove(call.clusterId);
        }
    }

    /**
     * Returns how much longer the queued requests may have to wait before they are sent, or 0 if they may be sent now.
     *
     * <p>Requests normally wait while too many batches are unanswered. They are sent anyway once there are half as many
     * queued requests as unanswered ones, because the leader may be delaying its next batch of log entries until they
     * arrive.
     *
     * @param manyGroups whether the remote node is a multi-group host
     */
    long waitNanos(int waiting, boolean manyGroups, long nowNanos) {
        while (bundles.size() >= BUNDLES && 2 * waiting < requests) {
            SentRequestBatch oldest = bundles.element();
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
