package dev.coracle.internal.route;

import dev.coracle.Caller;
import dev.coracle.internal.rpc.Calls;
import dev.coracle.internal.rpc.MemberList;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** One group's member at a {@link Peer}, and what it has last said about itself. */
public final class Target {
    private static final Duration ASK_TIMEOUT = Duration.ofSeconds(2);

    record Report(MemberList list, long askedNanos) {}

    final Peer peer;
    final Caller caller;
    final long clusterId;

    private final Sender sender;

    /** Null before the first one, and after the reply to the query that it named as slow. */
    volatile @Nullable Report report;

    /** No question is asked before this time, so one whose end was lost blocks no later ones. Confined to the timer. */
    private long nextAskNanos;

    Target(Sender sender, Peer peer, Caller caller, long clusterId) {
        this.sender = sender;
        this.peer = peer;
        this.caller = caller;
        this.clusterId = clusterId;
        nextAskNanos = sender.clock().nanoTime();
    }

    /** Asks who leads and which query is slow, unless that is under way. Called by the timer. */
    void ask() {
        long nowNanos = sender.clock().nanoTime();
        if (nowNanos - nextAskNanos < 0) {
            return;
        }
        nextAskNanos = nowNanos + 2 * ASK_TIMEOUT.toNanos();
        var unused = Calls.members(caller, clusterId, peer.address, ASK_TIMEOUT)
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
