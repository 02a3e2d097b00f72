package dev.coracle.internal.requests.route;

import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.requests.rpc.MemberList;
import dev.coracle.internal.requests.rpc.RpcClientUtils;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** The member of one group in a {@link MonitoredPeer}'s process, together with the status that the member last reported. */
public final class RequestTargetMember {
    private static final Duration ASK_TIMEOUT = Duration.ofSeconds(2);

    record Report(MemberList list, long askedNanos) {}

    public final MonitoredPeer peer;
    public final Caller caller;
    public final long clusterId;

    private final RequestClockAndTimeouts sender;

    /**
     * The latest status that the member has reported, or null. A status that names a slow running query is reset to
     * null when that query completes.
     */
    volatile @Nullable Report report;

    /**
     * The earliest time for the next status request. A time is used instead of an in-progress flag, so that a lost
     * callback cannot block later requests. Accessed only by the timer thread.
     */
    private long nextAskNanos;

    /** The time until which the member gets no stale queries, because it has declined one. */
    volatile long avoidedUntilNanos;

    public RequestTargetMember(RequestClockAndTimeouts sender, MonitoredPeer peer, Caller caller, long clusterId) {
        this.sender = sender;
        this.peer = peer;
        this.caller = caller;
        this.clusterId = clusterId;
        nextAskNanos = sender.clock().nanoTime();
        // An attempt that creates this object has begun a little earlier.
        avoidedUntilNanos = nextAskNanos - ASK_TIMEOUT.toNanos();
    }

    /**
     * Requests the member's status, which names its current leader and any slow query that it is running. Does nothing
     * if such a request is already in progress. Must be called on the timer thread.
     */
    void ask() {
        long nowNanos = sender.clock().nanoTime();
        if (nowNanos - nextAskNanos < 0) {
            return;
        }
        nextAskNanos = nowNanos + 2 * ASK_TIMEOUT.toNanos();
        var unused = RpcClientUtils.members(caller, clusterId, peer.address, ASK_TIMEOUT)
                .whenComplete((list, error) -> sender.timer().schedule(() -> onAnswer(list, error, nowNanos), 0));
    }

    private void onAnswer(MemberList list, @Nullable Throwable error, long askedNanos) {
        nextAskNanos = askedNanos;
        if (error == null) {
            report = new Report(list, askedNanos);
            peer.onAnswer(this, list);
        } else {
            peer.onError(error);
        }
    }
}
