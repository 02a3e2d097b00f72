package dev.coracle.transport.grpc.internal.bundles;

import dev.coracle.node.transport.Burst;
import dev.coracle.transport.grpc.internal.wire.CallPart;
import dev.coracle.transport.grpc.internal.wire.CallRequest;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Collects the replies to the requests of one bundle, so that they leave together. They leave as soon as no other one is
 * expected soon, or they fill a frame, or the first of them has waited for {@link #HOLD_NANOS}. Thread-safe.
 */
public final class BundleReplies {
    /** A reply must not wait longer than 2 ms, and timers are late. */
    static final long HOLD_NANOS = TimeUnit.MICROSECONDS.toNanos(1500);

    private final long firstNumber;

    /** 0 for a bundle to several groups, whose replies need not come together. */
    private final long holdNanos;

    private final Timers timers;
    private final Consumer<List<CallPart>> sender;

    /** Within a burst, the other replies usually follow at once, and then no timer is needed. */
    private final Burst.Flush startTimer = this::startTimer;

    /** The positions of the requests that have neither a reply nor said that they wait. Guarded by this, like all below. */
    private final BitSet expected;

    private List<CallPart> held = new ArrayList<>();
    private long heldBytes;
    private long heldSinceNanos;

    /** Whether the caller has been sent anything, which has taken the bundle out of its window. */
    private boolean answered;

    /**
     * @param firstNumber the number of the bundle's first request
     * @param sender sends replies without blocking
     */
    public BundleReplies(long firstNumber, List<CallRequest> requests, Timers timers, Consumer<List<CallPart>> sender) {
        this.firstNumber = firstNumber;
        this.timers = timers;
        this.sender = sender;
        int size = requests.size();
        holdNanos = requests.isEmpty()
                        || requests.get(0).clusterId() == requests.get(size - 1).clusterId()
                ? HOLD_NANOS
                : 0;
        expected = new BitSet(size);
        expected.set(0, size);
    }

    /** Takes the reply to one of the bundle's requests. */
    public void add(CallPart reply) {
        List<CallPart> due = List.of();
        boolean first;
        synchronized (this) {
            expected.clear((int) (reply.number() - firstNumber));
            first = held.isEmpty();
            held.add(reply);
            heldBytes += reply.maxBytes();
            if (expected.isEmpty() || heldBytes >= CallPart.FRAME_BYTES) {
                due = take();
            } else if (first) {
                heldSinceNanos = timers.nanoTime();
            }
        }
        if (!due.isEmpty()) {
            sender.accept(due);
        } else if (first && !Burst.defer(startTimer)) {
            startTimer();
        }
    }

    /** Records that a request may wait for long. Neither the other replies nor the caller's next bundle wait for it. */
    public void waits(long number) {
        List<CallPart> due;
        synchronized (this) {
            expected.clear((int) (number - firstNumber));
            if (!expected.isEmpty() || (answered && held.isEmpty())) {
                return;
            }
            due = held.isEmpty() ? List.of(CallPart.waiting(number)) : take();
            answered = true;
        }
        sender.accept(due);
    }

    private List<CallPart> take() {
        List<CallPart> replies = held;
        held = new ArrayList<>();
        heldBytes = 0;
        answered = true;
        return replies;
    }

    private void startTimer() {
        long leftNanos;
        synchronized (this) {
            if (held.isEmpty()) {
                return;
            }
            leftNanos = heldSinceNanos + holdNanos - timers.nanoTime();
        }
        if (leftNanos > 0 && !timers.isClosing()) {
            timers.schedule(this::sendHeld, leftNanos);
        } else {
            sendHeld();
        }
    }

    private void sendHeld() {
        List<CallPart> due;
        synchronized (this) {
            if (held.isEmpty()) {
                return;
            }
            due = take();
        }
        sender.accept(due);
    }
}
