package dev.coracle.internal.requests.route;

import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.requests.rpc.MemberList;
import dev.coracle.internal.requests.rpc.RpcClientUtils;
import dev.coracle.internal.requests.rpc.StaggeredFailoverCaller;
import dev.coracle.transport.tcp.CallException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Monitors whether a remote process is responsive. One instance serves all groups that send requests to that process.
 * While the peer is in use, a timer checks its pending calls at a fixed interval, called a tick, and pings the peer if
 * no call gets a response. No requests are sent to a peer that is marked as down.
 */
public final class MonitoredPeer {
    public static final long TICK_NANOS = StaggeredFailoverCaller.STEP_NANOS;

    /**
     * The number of monitoring intervals (ticks) without a response after which the peer is pinged. After twice as many
     * ticks it is marked as down.
     */
    static final int PING_TICKS = 2;

    /** The number of ticks without a request (30 s) after which the peer is no longer monitored. */
    private static final int IDLE_TICKS = 150;

    /** The number of ticks (10 s) between pings of a responsive peer. These pings refresh the list of members. */
    public static final int REFRESH_TICKS = 50;

    /**
     * If the monitoring timer has not run for this long, it is assumed to have died, and the next request restarts it.
     * The timer can die because each run schedules the next, which can fail with an {@code OutOfMemoryError}.
     */
    private static final long UNWATCHED_NANOS = 10 * TICK_NANOS;

    public final String address;

    /**
     * The ID of the peer's cluster, or 0 for the sender's own cluster. For a host, this is the cluster ID of its root
     * group.
     */
    final long clusterId;

    /**
     * The group member in the remote process that receives the pings. On a multi-group host, this is the member of the
     * root group.
     */
    private final RequestTargetMember root;

    /** The calls that await a response from this peer. The thread that removes a call must report its outcome. */
    final PendingCalls<InFlightCall> pending = new PendingCalls<>();

    private final MonitoredPeerRegistry peers;
    private final RequestClockAndTimeouts sender;
    private final Consumer<MemberList> onPing;

    /**
     * A token that identifies the current run of the monitoring timer, or null while the peer is not monitored. A timer
     * task that has a different token is obsolete. Written only while holding the lock on {@code this}.
     */
    private volatile @Nullable Object chain;

    /** Completes when the peer first responds after monitoring has started. */
    private volatile CompletableFuture<Boolean> heard = new CompletableFuture<>();

    private volatile long lastTickNanos;
    private volatile boolean usedSinceTick;
    private volatile boolean repliedSinceTick;
    private volatile boolean retired;

    /** The time at which the peer was marked as down. Written before {@link #down}. */
    private volatile long downSinceNanos;

    private volatile boolean down;

    private final AtomicInteger epoch = new AtomicInteger();

    // The following fields are accessed only by the timer thread.
    private long ticks;
    private int idleTicks;
    private int silentTicks;
    private long lastReplyTick;
    private boolean hasOverdueTries;

    /**
     * Creates a peer.
     *
     * @param address the peer's address, or empty for the local process, which is never pinged or marked as down
     */
    MonitoredPeer(
            MonitoredPeerRegistry peers, long clusterId, String address, Caller caller, Consumer<MemberList> onPing) {
        this.peers = peers;
        this.clusterId = clusterId;
        this.address = address;
        this.onPing = onPing;
        sender = peers.sender;
        root = new RequestTargetMember(sender, this, caller, clusterId);
    }

    /**
     * Returns the process's main member: the only member of a standalone process, or a host's member of the root group.
     */
    public RequestTargetMember root() {
        return root;
    }

    public boolean isLocal() {
        return address.isEmpty();
    }

    /** Returns whether requests may be sent to this peer. Calling this method also starts or prolongs monitoring. */
    public boolean isUp(long nowNanos) {
        // Write only on a change, to avoid cache-line invalidation in the sending threads.
        if (!usedSinceTick) {
            usedSinceTick = true;
        }
        if (!isWatched(nowNanos)) {
            watch(nowNanos);
        }
        return !down;
    }

    /**
     * Returns a number that changes whenever the peer may have restarted: after a broken connection, and after a time
     * in which it was down or not monitored.
     */
    int epoch() {
        return epoch.get();
    }

    public boolean isDown() {
        return down;
    }

    public boolean wentDownWithin(long nanos, long nowNanos) {
        return down && nowNanos - downSinceNanos < nanos;
    }

    public CompletableFuture<?> heard() {
        return heard;
    }

    /** Stops monitoring this peer as soon as no call is pending. */
    public void retire() {
        retired = true;
    }

    public boolean isRetired() {
        return retired;
    }

    // ---- liveness

    void onReply() {
        if (!repliedSinceTick) {
            repliedSinceTick = true;
        }
    }

    /**
     * Marks the peer as down if a call failed to connect or a certificate was rejected. Other errors may be specific to
     * the call, and say nothing about the peer.
     */
    void onFailedCall(Throwable error) {
        if (RpcClientUtils.is(CallException.Kind.UNREACHABLE, error)) {
            epoch.incrementAndGet();
        }
        if (RpcClientUtils.isUntrusted(error) || RpcClientUtils.foundNoConnection(error)) {
            repliedSinceTick = false;
            markDown();
        }
    }

    void onAnswer(RequestTargetMember asked, MemberList list) {
        markAlive();
        if (asked.equals(root)) {
            onPing.accept(list);
        }
    }

    void onError(Throwable error) {
        // An OVERLOADED error normally comes from the peer, and so proves that the peer is alive. While calls are
        // overdue, however, this process may have raised the error itself, because those calls may have used up its
        // limit on pending calls.
        if (!hasOverdueTries && RpcClientUtils.is(CallException.Kind.OVERLOADED, error)) {
            markAlive();
        }
        onFailedCall(error);
    }

    /** Marks the peer as responsive. Must be called on the timer thread. */
    public void markAlive() {
        silentTicks = 0;
        down = false;
        heard.complete(true);
    }

    private void markDown() {
        if (!down) {
            epoch.incrementAndGet();
            downSinceNanos = sender.clock().nanoTime();
            down = true;
        }
    }

    /**
     * Returns how long the peer has been unresponsive, or 0 if the time is still too short to regard the peer as down.
     * Must be called on the timer thread.
     */
    long silentNanos() {
        return silentTicks < 2 * PING_TICKS ? 0 : silentTicks * TICK_NANOS;
    }

    /**
     * Returns whether the peer has stopped responding to requests, even if it still responds to pings. Must be called
     * on the timer thread.
     */
    public boolean isStalled() {
        return ticks - lastReplyTick >= PING_TICKS;
    }

    // ---- ticks

    private boolean isWatched(long nowNanos) {
        return chain != null && nowNanos - lastTickNanos <= UNWATCHED_NANOS;
    }

    private void watch(long nowNanos) {
        Object next = new Object();
        synchronized (this) {
            if (isWatched(nowNanos)) {
                return;
            }
            if (heard.isDone()) {
                heard = new CompletableFuture<>();
            }
            epoch.incrementAndGet();
            peers.onWatched(this, true);
            lastTickNanos = nowNanos;
            chain = next;
        }
        sender.timer().schedule(() -> tick(next), 0);
    }

    private void tick(Object own) {
        if (sender.hasStopped().getAsBoolean()) {
            close();
            return;
        }
        long nowNanos = sender.clock().nanoTime();
        idleTicks = usedSinceTick || !pending.isEmpty() ? 0 : idleTicks + 1;
        usedSinceTick = false;
        if (!own.equals(chain) || ((retired || idleTicks >= IDLE_TICKS) && maybeUnwatch(own))) {
            return;
        }
        lastTickNanos = nowNanos;
        sender.timer().schedule(() -> tick(own), TICK_NANOS);
        ticks++;
        if (repliedSinceTick || isLocal()) {
            repliedSinceTick = false;
            lastReplyTick = ticks;
            markAlive();
        } else if (root.caller.isReceiving(address, Duration.ofNanos(TICK_NANOS))) {
            // Pings wait behind a large response. Its bytes show that the process is alive, but not that any of its
            // groups makes progress, so the peer may still be stalled.
            markAlive();
        } else if (++silentTicks >= 2 * PING_TICKS) {
            markDown();
        }
        if (!isLocal() && (down || !heard.isDone() || silentTicks >= PING_TICKS || ticks % REFRESH_TICKS == 0)) {
            root.ask();
        }
        List<InFlightCall> overdue = oldestFirst(call -> call.isOverdue(nowNanos));
        hasOverdueTries = !overdue.isEmpty();
        overdue.forEach(call -> call.check(nowNanos));
    }

    private synchronized boolean maybeUnwatch(Object own) {
        // First mark the peer as unmonitored, by setting the field to null, and only then check for pending calls. If a
        // call is added concurrently, either this check sees the call, or the adding thread restarts the monitoring.
        chain = null;
        if (!pending.isEmpty()) {
            chain = own;
            return false;
        }
        peers.onWatched(this, false);
        // Mark the peer as up when monitoring ends, because nothing would notice its recovery. The next request can
        // then try the peer again.
        silentTicks = 0;
        down = false;
        return true;
    }

    /** Fails all pending calls because the sender has stopped. May be called from any thread. */
    void close() {
        oldestFirst(call -> true).forEach(InFlightCall::close);
    }

    private List<InFlightCall> oldestFirst(Predicate<InFlightCall> wanted) {
        return pending.stream()
                .filter(wanted)
                .sorted(Comparator.comparingLong(InFlightCall::number))
                .toList();
    }
}
