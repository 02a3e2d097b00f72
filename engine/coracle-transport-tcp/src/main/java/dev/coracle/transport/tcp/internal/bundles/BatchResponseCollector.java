package dev.coracle.transport.tcp.internal.bundles;

import dev.coracle.node.transport.FlushBatcher;
import dev.coracle.transport.tcp.internal.wire.CallPart;
import dev.coracle.transport.tcp.internal.wire.CallRequest;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Collects the responses to one bundle (a batch of requests), so that they can be sent together. The collected
 * responses are sent when all requests except long-running ones have a response, when the responses fill a frame, or
 * when the oldest response has waited for {@link #HOLD_NANOS}. Thread-safe.
 */
public final class BatchResponseCollector {
    /**
     * The time for which a response may be delayed so that it can be sent together with others. The intended maximum
     * delay is 3 ms, and this value is lower because timers fire late.
     */
    static final long HOLD_NANOS = TimeUnit.MICROSECONDS.toNanos(1500);

    private final long firstNumber;

    /**
     * How long a response may be delayed so that it can be sent together with others. The value is 0 if the batch
     * contains requests for several Raft groups, because different groups may respond at very different times.
     */
    private final long holdNanos;

    private final ConnectionScheduler timers;
    private final Consumer<List<CallPart>> sender;

    /**
     * Starts the timer that limits how long responses are delayed. This action is deferred until the thread has
     * finished its current batch of work (see {@link FlushBatcher}). By then all responses have usually been sent, and
     * the timer need not be started at all.
     */
    private final FlushBatcher.Flush startTimer = this::startTimer;

    /**
     * The positions, within the batch, of the requests that have no response yet and are not marked as long-running.
     * This field and those below are guarded by this.
     */
    private final BitSet expected;

    private List<CallPart> held = new ArrayList<>();
    private long heldBytes;
    private long heldSinceNanos;

    /**
     * Whether at least one response to this batch of requests has been sent. The caller may be waiting for that first
     * response before it sends another batch.
     */
    private boolean answered;

    /**
     * Creates a collector for the responses to one bundle (a batch of requests).
     *
     * @param firstNumber the sequence number of the bundle's first request. The other requests are numbered
     *     consecutively
     * @param sender the callback that sends a list of responses. It must not block
     */
    public BatchResponseCollector(
            long firstNumber, List<CallRequest> requests, ConnectionScheduler timers, Consumer<List<CallPart>> sender) {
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

    /** Adds the response to one request of the batch. */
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
        } else if (first && !FlushBatcher.defer(startTimer)) {
            startTimer();
        }
    }

    /**
     * Marks a request as long-running. The other responses are then sent without waiting for it, and the caller may
     * send its next batch of requests.
     */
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
