package dev.coracle.transport.tcp.internal.bundles;

import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * A fair queue of requests that are waiting to be sent. Requests with the same key share a FIFO queue, called a lane.
 * The lanes are served round-robin, so that a backlog in one lane cannot starve the other lanes. Requests that are
 * taken consecutively from one lane form one section of a bundle (a batch of requests).
 */
final class FairRequestQueue {
    /** The number of bytes that are taken from one lane (the queue for one key) before the next lane is served. */
    static final int TURN_BYTES = 16 << 10;

    private static final class Lane {
        final long key;
        final ArrayDeque<OutgoingRequest> calls = new ArrayDeque<>();

        Lane(long key) {
            this.key = key;
        }
    }

    private final ToLongFunction<OutgoingRequest> laneOf;

    /**
     * The lanes (FIFO queues of requests) by key. Contains every non-empty lane, and also the {@link #latest} lane even
     * if it is empty.
     */
    private final Map<Long, Lane> lanes = new HashMap<>();

    /** The non-empty per-key queues (lanes) in round-robin order. The first is currently being served. */
    private final ArrayDeque<Lane> turns = new ArrayDeque<>();

    /**
     * The per-key queue to which the most recent request was added. Caching it avoids a map lookup and an allocation
     * per request when all requests have the same key.
     */
    private @Nullable Lane latest;

    private long turnBytes;
    private int size;
    private long bytes;

    FairRequestQueue(ToLongFunction<OutgoingRequest> laneOf) {
        this.laneOf = laneOf;
    }

    void add(OutgoingRequest call) {
        long key = laneOf.applyAsLong(call);
        Lane lane = latest;
        if (lane == null || lane.key != key) {
            if (lane != null && lane.calls.isEmpty()) {
                lanes.remove(lane.key);
            }
            latest = null;
            lane = lanes.computeIfAbsent(key, Lane::new);
            latest = lane;
        }
        lane.calls.add(call);
        if (lane.calls.size() == 1) {
            turns.add(lane);
        }
        size++;
        bytes += call.maxBytes;
    }

    @Nullable
    OutgoingRequest peek() {
        Lane lane = turns.peek();
        return lane == null ? null : lane.calls.peek();
    }

    void remove() {
        Lane lane = turns.element();
        turnBytes += removeFirst(lane).maxBytes;
        if (lane.calls.isEmpty()) {
            drop(lane);
        } else if (turnBytes >= TURN_BYTES) {
            turns.add(turns.remove());
            turnBytes = 0;
        }
    }

    private OutgoingRequest removeFirst(Lane lane) {
        OutgoingRequest call = lane.calls.remove();
        size--;
        bytes -= call.maxBytes;
        return call;
    }

    private void drop(Lane empty) {
        turns.remove(empty);
        turnBytes = 0;
        if (!empty.equals(latest)) {
            lanes.remove(empty.key);
        }
    }

    /** Drops the requests that were cancelled or have failed while they waited. */
    void removeEnded() {
        for (Lane lane : List.copyOf(turns)) {
            for (int left = lane.calls.size(); left > 0; left--) {
                if (lane.calls.element().isDone()) {
                    OutgoingRequest unused = removeFirst(lane);
                } else {
                    lane.calls.add(lane.calls.remove());
                }
            }
            if (lane.calls.isEmpty()) {
                drop(lane);
            }
        }
    }

    void forEach(Consumer<OutgoingRequest> action) {
        turns.forEach(lane -> lane.calls.forEach(action));
    }

    int size() {
        return size;
    }

    long bytes() {
        return bytes;
    }
}
