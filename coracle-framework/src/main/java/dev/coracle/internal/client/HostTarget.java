package dev.coracle.internal.client;

import dev.coracle.Caller;
import dev.coracle.Member;
import dev.coracle.internal.rpc.Calls;
import dev.coracle.transport.grpc.CallException;
import java.util.Comparator;
import java.util.List;

/**
 * A host to which a client sends the requests of any group. Tracks pending calls, and pings the host when it replies to none of
 * them. While it counts as down, no group sends to it, so a client forgets all its leaders at once.
 */
final class HostTarget {
    /** A pending call. The thread that removes it from its target reports its outcome. */
    abstract static class Call extends PendingCalls.Call {
        Call() {
            // A reply is only queued, which the sender's thread may do too.
            super(Runnable::run);
        }

        /** Called by the worker in each tick, with the time for which the host has been silent. */
        abstract void check(long silentNanos);

        /** Called when the client is closed. */
        abstract void close();

        /** Orders the calls of one group by their age. */
        abstract long number();
    }

    final long id;
    final String address;
    final PendingCalls<Call> pending = new PendingCalls<>();

    private final ClientRoute root;
    private final Caller caller;

    private volatile boolean usedSinceTick;
    private volatile boolean repliedSinceTick;

    /** Written before {@link #down}. */
    private volatile long downSinceNanos;

    private volatile boolean down;

    // Confined to the worker.
    private int idleTicks;
    private int silentTicks;

    /** No ping is sent before this many more ticks. A ping whose end was lost thus blocks no later ones. */
    private long pingDelayTicks;

    HostTarget(Member host, ClientRoute root, Caller caller) {
        this.id = host.id();
        this.address = host.address();
        this.root = root;
        this.caller = caller;
    }

    /** Whether requests may go to this host. Asking keeps it watched. */
    boolean isUp() {
        // Each write would take the fields out of the other senders' caches.
        if (!usedSinceTick) {
            usedSinceTick = true;
        }
        return !down;
    }

    /** Whether no request has considered this host for long. Called by the worker. */
    boolean isIdle() {
        return idleTicks == ClientTarget.IDLE_TICKS;
    }

    boolean isDown() {
        return down;
    }

    boolean wentDownWithin(long nanos) {
        return down && root.nanoTime() - downSinceNanos < nanos;
    }

    void onReply() {
        if (!repliedSinceTick) {
            repliedSinceTick = true;
        }
    }

    /** Records what a failed call says about the host. A refusal concerns only its group. */
    void onError(Throwable error) {
        if (Calls.is(CallException.Kind.UNREACHABLE, error) || Calls.isUntrusted(error)) {
            repliedSinceTick = false;
            markDown();
        }
    }

    private void markDown() {
        if (!down) {
            downSinceNanos = root.nanoTime();
            down = true;
        }
    }

    private void markAlive() {
        silentTicks = 0;
        down = false;
    }

    /** Called by the worker every {@link ClientTarget#TICK_NANOS}. */
    void tick() {
        List<Call> calls = oldestFirst();
        idleTicks = usedSinceTick || !calls.isEmpty() ? 0 : Math.min(idleTicks + 1, ClientTarget.IDLE_TICKS);
        usedSinceTick = false;
        pingDelayTicks--;
        if (repliedSinceTick) {
            repliedSinceTick = false;
            markAlive();
        } else if (isIdle()) {
            // Nothing is known about a host that is not watched, so the next request may try it.
            markAlive();
        } else if (++silentTicks >= 2 * ClientTarget.PING_TICKS) {
            markDown();
        }
        if (down || silentTicks >= ClientTarget.PING_TICKS) {
            ping();
        }
        calls.forEach(call -> call.check(silentTicks * ClientTarget.TICK_NANOS));
    }

    private void ping() {
        if (pingDelayTicks > 0) {
            return;
        }
        pingDelayTicks = 2 * ClientTarget.PING_TIMEOUT.toNanos() / ClientTarget.TICK_NANOS;
        var unused = Calls.members(caller, root.cluster().id(), address, ClientTarget.PING_TIMEOUT)
                .whenComplete((list, error) -> root.schedule(
                        () -> {
                            pingDelayTicks = 0;
                            if (error == null || Calls.is(CallException.Kind.OVERLOADED, error)) {
                                markAlive();
                            } else {
                                onError(error);
                            }
                        },
                        0));
    }

    /** Fails all pending calls. Any thread may call. */
    void close() {
        oldestFirst().forEach(Call::close);
    }

    private List<Call> oldestFirst() {
        return pending.stream().sorted(Comparator.comparingLong(Call::number)).toList();
    }
}
