package dev.coracle.transport.tcp.internal.streams;

import dev.coracle.raft.Message;
import dev.coracle.transport.tcp.internal.local.InboundMessageDispatcher;
import dev.coracle.transport.tcp.internal.local.LocalGroupRegistration;
import dev.coracle.transport.tcp.internal.local.TcpSettings;
import dev.coracle.transport.tcp.internal.wire.Batch;
import dev.coracle.transport.tcp.internal.wire.LazilySerializedPayload;
import dev.coracle.transport.tcp.internal.wire.MultiGroupBatchCodec;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The send queue from one multi-group host to another. Each Raft group has its own FIFO queue, called a lane, and the
 * lanes are served round-robin.
 *
 * <p>A lane rejects items when it has reached a quarter of the configured queue limits, or when all lanes together have
 * reached those limits. A nearly empty lane is exempt from the limits and is served first, so that flooded groups
 * neither displace nor delay the heartbeats of other groups.
 *
 * <p>Thread-safe. The groups' nodes are called without holding the lock, because they may do work on the calling
 * thread.
 */
public final class MultiGroupSendQueue implements SendQueue {
    /**
     * A Raft group with at most this many queued bytes is exempt from the queue limits, and is served before groups
     * with longer queues.
     */
    private static final int SMALL_LANE_BYTES = 4 << 10;

    /** The number of bytes that are taken from one group's queue (lane) before the next group is served. */
    private static final int TURN_BYTES = 64 << 10;

    private static final int LANES_PER_LIMIT = 4;

    /** The queued items of one Raft group. Guarded by the lock of the enclosing {@code MultiGroupSendQueue}. */
    private static final class Lane {
        final LocalGroupRegistration group;
        final ArrayDeque<Queued> items = new ArrayDeque<>(2);
        long bytes;

        /**
         * The ID of the group's member on the remote host, taken from the receiver of the most recently queued item.
         */
        long peer;

        /**
         * The ID of the peer that this queue has already reported as unreachable, or 0 if there is none. It is reset to
         * 0 once this queue has sent all its items.
         */
        long reported;

        Lane(LocalGroupRegistration group) {
            this.group = group;
        }
    }

    private record Report(InboundMessageDispatcher inbox, long peer) {}

    private final TcpSettings config;
    private final MultiGroupBatchCodec codec;
    private final Map<LocalGroupRegistration, Lane> lanes = new HashMap<>();

    // The groups' queues (lanes) that have items to send. A lane that has just become non-empty is in "fresh", which is
    // served first. The other lanes are in "takingTurns". Invariant: a non-empty lane is in exactly one of the two, and
    // an empty lane is in neither.
    private final ArrayDeque<Lane> fresh = new ArrayDeque<>();
    private final ArrayDeque<Lane> takingTurns = new ArrayDeque<>();

    // The total size and the total number of the queued items of all groups.
    private long bytes;
    private int items;

    private boolean addedSinceHandOver;

    public MultiGroupSendQueue(TcpSettings config) {
        this.config = config;
        codec = new MultiGroupBatchCodec(config.messageCodec(), config.maxFrameMessages);
    }

    @Override
    public boolean add(LocalGroupRegistration group, Queued item) {
        synchronized (this) {
            Lane lane = laneOf(group, item.to());
            if (lane != null && hasRoom(lane, item)) {
                if (lane.items.isEmpty()) {
                    fresh.add(lane);
                }
                lane.items.add(item);
                lane.bytes += item.frameBytes();
                bytes += item.frameBytes();
                items++;
                boolean first = !addedSinceHandOver;
                addedSinceHandOver = true;
                return first;
            }
        }
        if (item.message() != null) {
            reject(group, item.to());
        }
        return false;
    }

    /**
     * Returns the queue (lane) of a group, and creates it if necessary. Returns null if the group is closed, because
     * nothing would ever remove a lane that was created after the group's {@link #forget} call.
     */
    private @Nullable Lane laneOf(LocalGroupRegistration group, long peer) {
        if (group.inbox.isClosed()) {
            return null;
        }
        Lane lane = lanes.computeIfAbsent(group, Lane::new);
        lane.peer = peer;
        return lane;
    }

    /**
     * Checks whether a group's queue (lane) may accept an item. The limits are compared with the items already queued,
     * without the new item, so that even a message larger than the limits can be sent.
     */
    private boolean hasRoom(Lane lane, Queued item) {
        return lane.bytes + item.frameBytes() <= SMALL_LANE_BYTES
                || (bytes < config.maxQueueBytes
                        && items < config.maxQueueMessages
                        && lane.bytes * LANES_PER_LIMIT < config.maxQueueBytes
                        && (long) lane.items.size() * LANES_PER_LIMIT < config.maxQueueMessages);
    }

    @Override
    public void reject(LocalGroupRegistration group, long to) {
        synchronized (this) {
            Lane lane = laneOf(group, to);
            if (lane == null || !maybeMarkReported(lane, to)) {
                return;
            }
        }
        group.inbox.unreachable(to);
    }

    private static boolean maybeMarkReported(Lane lane, long peer) {
        boolean isNew = lane.reported != peer;
        lane.reported = peer;
        return isNew;
    }

    @Override
    public synchronized Runnable handOver() {
        addedSinceHandOver = false;
        return () -> {};
    }

    @Override
    public synchronized boolean isEmpty() {
        return items == 0;
    }

    @Override
    public LazilySerializedPayload nextFrame() {
        Frame frame = new Frame();
        synchronized (this) {
            while (frame.hasRoom() && !fresh.isEmpty()) {
                Lane lane = fresh.remove();
                if (lane.bytes <= SMALL_LANE_BYTES) {
                    takeTurn(lane, frame);
                } else {
                    takingTurns.add(lane);
                }
            }
            while (frame.hasRoom() && !takingTurns.isEmpty()) {
                takeTurn(takingTurns.remove(), frame);
            }
        }
        return LazilySerializedPayload.of(codec, frame.batches);
    }

    private void takeTurn(Lane lane, Frame frame) {
        List<Message> messages = new ArrayList<>(Math.min(lane.items.size(), config.maxFrameMessages));
        long end = lane.bytes - TURN_BYTES;
        while (!lane.items.isEmpty() && lane.bytes > end && frame.maybeCount(lane.items.element())) {
            Queued item = remove(lane);
            if (item.message() != null) {
                messages.add(item.message());
            }
            if (item.note() != null) {
                frame.batches.add(
                        new Batch(lane.group.id, List.of(), List.of(item.note()), lane.group.member, item.to()));
            }
        }
        if (!messages.isEmpty()) {
            frame.batches.add(new Batch(lane.group.id, messages, List.of()));
        }
        if (lane.items.isEmpty()) {
            lane.reported = 0;
        } else if (messages.isEmpty() && frame.full) {
            // This group's next item did not fit into the frame, so serve this group first in the next frame. If other
            // groups always went first, a large item might never fit.
            takingTurns.addFirst(lane);
        } else {
            takingTurns.addLast(lane);
        }
    }

    private Queued remove(Lane lane) {
        Queued item = lane.items.remove();
        lane.bytes -= item.frameBytes();
        bytes -= item.frameBytes();
        items--;
        return item;
    }

    @Override
    public void clear() {
        List<Report> reports = new ArrayList<>();
        synchronized (this) {
            takingTurns.addAll(fresh);
            fresh.clear();
            for (Lane lane = takingTurns.poll(); lane != null; lane = takingTurns.poll()) {
                while (!lane.items.isEmpty()) {
                    long peer = remove(lane).to();
                    if (maybeMarkReported(lane, peer)) {
                        reports.add(new Report(lane.group.inbox, peer));
                    }
                }
            }
        }
        reports.forEach(report -> report.inbox.unreachable(report.peer));
    }

    @Override
    public void reportUnreachable() {
        reportsFor(lane -> maybeMarkReported(lane, lane.peer)).forEach(report -> report.inbox.unreachable(report.peer));
    }

    @Override
    public void reportRefusedConnection() {
        reportsFor(lane -> true).forEach(report -> report.inbox.connectionRefused(report.peer));
    }

    private synchronized List<Report> reportsFor(Predicate<Lane> concerned) {
        List<Report> reports = new ArrayList<>();
        for (Lane lane : lanes.values()) {
            if (concerned.test(lane)) {
                reports.add(new Report(lane.group.inbox, lane.peer));
            }
        }
        return reports;
    }

    @Override
    public synchronized void forget(LocalGroupRegistration group) {
        lanes.remove(group);
    }

    /** A frame that is being filled. */
    private final class Frame {
        final List<Batch> batches = new ArrayList<>();

        /**
         * An upper bound for the frame's size in bytes. It adds the overhead of a batch header for every item, although
         * items can share a header.
         */
        long size;

        int count;

        /** Whether the frame is full, because an item did not fit into it. */
        boolean full;

        boolean hasRoom() {
            return !full && size < FRAME_BYTES;
        }

        /**
         * Adds an item to the frame's size and count if the item fits, and returns whether it did. The first item
         * always fits, because messages larger than a frame are never queued.
         */
        boolean maybeCount(Queued item) {
            long newSize = size + item.frameBytes() + MultiGroupBatchCodec.BATCH_OVERHEAD_BYTES;
            full = count > 0 && (count == config.maxFrameMessages || newSize > config.maxFrameBytes);
            if (!full) {
                size = newSize;
                count++;
            }
            return !full;
        }
    }
}
