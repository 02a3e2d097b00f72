package dev.coracle.internal.route;

import dev.coracle.Caller;
import dev.coracle.internal.rpc.Calls;
import dev.coracle.internal.rpc.MemberList;
import dev.coracle.internal.rpc.StaggeredCalls;
import dev.coracle.transport.grpc.CallException;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A process to which tries are sent, of any of its groups. While it is used, the sender's timer checks its pending tries, and pings
 * it when it replies to none. While it counts as down, no group sends to it.
 */
public final class Peer {
    public static final long TICK_NANOS = StaggeredCalls.STEP_NANOS;

    /** After this many ticks without a reply the peer is pinged; after twice as many it counts as down. */
    static final int PING_TICKS = 2;

    /** After this many ticks without a request (30 s), it is no longer watched. */
    private static final int IDLE_TICKS = 150;

    /** A busy peer is pinged this often (10 s), since the reply lists the members. */
    public static final int REFRESH_TICKS = 50;

    /** Each tick schedules the next, so a full heap can end them. After this time, the next request begins them anew. */
    private static final long UNWATCHED_NANOS = 10 * TICK_NANOS;

    public final String address;

    /** The id of the peer's cluster, which for a host is that of its root group; 0 for the sender's own. */
    final long clusterId;

    /** The member that answers pings. */
    private final Target root;

    /** The thread that removes a try reports its outcome. */
    final PendingCalls<Try> pending = new PendingCalls<>();

    private final Peers peers;
    private final Sender sender;
    private final Consumer<MemberList> onPing;

    /** Identifies the chain of ticks; null while there is none. Written under this, and read after a try is added. */
    private volatile @Nullable Object chain;

    /** Completes at the first sign of life since the ticks began. */
    private volatile CompletableFuture<Boolean> heard = new CompletableFuture<>();

    private volatile long lastTickNanos;
    private volatile boolean usedSinceTick;
    private volatile boolean repliedSinceTick;
    private volatile boolean retired;

    /** Written before {@link #down}. */
    private volatile long downSinceNanos;

    private volatile boolean down;

    // Confined to the timer.
    private long ticks;
    private int idleTicks;
    private int silentTicks;
    private long lastReplyTick;
    private boolean hasOverdueTries;

    /** @param address empty for the sender itself, which is never pinged and never down */
    Peer(Peers peers, long clusterId, String address, Caller caller, Consumer<MemberList> onPing) {
        this.peers = peers;
        this.clusterId = clusterId;
        this.address = address;
        this.onPing = onPing;
        sender = peers.sender;
        root = new Target(sender, this, caller, clusterId);
    }

    /** The member of a single cluster, or a host's member of the root group. */
    public Target root() {
        return root;
    }

    public boolean isLocal() {
        return address.isEmpty();
    }

    /** Whether tries may go to this peer. Asking keeps it watched. */
    public boolean isUp(long nowNanos) {
        // The senders read these fields, and each write would take them out of their processors' caches.
        if (!usedSinceTick) {
            usedSinceTick = true;
        }
        if (!isWatched(nowNanos)) {
            watch(nowNanos);
        }
        return !down;
    }

    public boolean isDown() {
        return down;
    }

    boolean wentDownWithin(long nanos, long nowNanos) {
        return down && nowNanos - downSinceNanos < nanos;
    }

    public CompletableFuture<?> heard() {
        return heard;
    }

    /** Ends the watching as soon as no try is pending. */
    public void retire() {
        retired = true;
    }

    public boolean isRetired() {
        return retired;
    }

    // ---- signs of life

    void onReply() {
        if (!repliedSinceTick) {
            repliedSinceTick = true;
        }
    }

    /** A call that has arrived may fail for reasons of its own, which say nothing about the peer. */
    void onFailedCall(Throwable error) {
        if (Calls.isUntrusted(error) || Calls.foundNoConnection(error)) {
            repliedSinceTick = false;
            markDown();
        }
    }

    void onAnswer(Target asked, MemberList list) {
        markAlive();
        if (asked.equals(root)) {
            onPing.accept(list);
        }
    }

    void onError(Throwable error) {
        // With overdue tries, the refusal may come from the sender's own limit instead.
        if (!hasOverdueTries && Calls.is(CallException.Kind.OVERLOADED, error)) {
            markAlive();
        }
        onFailedCall(error);
    }

    /** Called by the timer. */
    public void markAlive() {
        silentTicks = 0;
        down = false;
        heard.complete(true);
    }

    private void markDown() {
        if (!down) {
            downSinceNanos = sender.clock().nanoTime();
            down = true;
        }
    }

    /** For how long the peer has been silent; 0 until that counts as being down. Called by the timer. */
    long silentNanos() {
        return silentTicks < 2 * PING_TICKS ? 0 : silentTicks * TICK_NANOS;
    }

    /** Whether it has stopped replying to tries, whatever it does with pings. Called by the timer. */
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
        } else if (++silentTicks >= 2 * PING_TICKS) {
            markDown();
        }
        if (!isLocal() && (down || !heard.isDone() || silentTicks >= PING_TICKS || ticks % REFRESH_TICKS == 0)) {
            root.ask();
        }
        List<Try> overdue = oldestFirst(call -> call.isOverdue(nowNanos));
        hasOverdueTries = !overdue.isEmpty();
        overdue.forEach(call -> call.check(nowNanos));
    }

    private synchronized boolean maybeUnwatch(Object own) {
        // Cleared before the tries are looked at, so that none goes unwatched.
        chain = null;
        if (!pending.isEmpty()) {
            chain = own;
            return false;
        }
        peers.onWatched(this, false);
        // Nothing is known about a peer that is not watched, so the next request may try it.
        silentTicks = 0;
        down = false;
        return true;
    }

    /** Fails the pending tries because the sender has stopped. Any thread may call. */
    void close() {
        oldestFirst(call -> true).forEach(Try::close);
    }

    private List<Try> oldestFirst(Predicate<Try> wanted) {
        return pending.stream()
                .filter(wanted)
                .sorted(Comparator.comparingLong(Try::number))
                .toList();
    }
}
