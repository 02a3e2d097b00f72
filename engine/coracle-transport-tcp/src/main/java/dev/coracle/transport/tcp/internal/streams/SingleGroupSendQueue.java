package dev.coracle.transport.tcp.internal.streams;

import dev.coracle.codec.internal.ProtobufCodec;
import dev.coracle.node.transport.SendQueueLimiter;
import dev.coracle.raft.Message;
import dev.coracle.transport.tcp.internal.local.InboundMessageDispatcher;
import dev.coracle.transport.tcp.internal.local.LocalGroupRegistration;
import dev.coracle.transport.tcp.internal.local.TcpSettings;
import dev.coracle.transport.tcp.internal.wire.Batch;
import dev.coracle.transport.tcp.internal.wire.LazilySerializedPayload;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The send queue from a node with a single Raft group to one peer. The node's event loop collects items in a list
 * without locking, and passes the whole list to the sender at each flush.
 */
public final class SingleGroupSendQueue implements SendQueue {
    private final TcpSettings config;
    private final InboundMessageDispatcher inbox;
    private final long peer;
    private final SendQueueLimiter backlog;
    private final ProtobufCodec<Batch> batchCodec;

    // Used by the node's loop thread only.
    private List<Queued> outbox = new ArrayList<>();

    // Accessed only by tasks that run in PeerLink.serial, one at a time.
    private final ArrayDeque<Queued> queue = new ArrayDeque<>();

    public SingleGroupSendQueue(TcpSettings config, InboundMessageDispatcher inbox, long peer) {
        this.config = config;
        this.inbox = inbox;
        this.peer = peer;
        backlog = new SendQueueLimiter(config.maxQueueMessages, config.maxQueueBytes);
        batchCodec = new Batch.Format(config.messageCodec(), config.maxFrameMessages);
    }

    @Override
    public boolean add(LocalGroupRegistration group, Queued item) {
        if (!backlog.reserve(item.sizeBytes())) {
            if (item.message() != null) {
                reportUnreachable();
            }
            return false;
        }
        outbox.add(item);
        return outbox.size() == 1;
    }

    @Override
    public void reject(LocalGroupRegistration group, long to) {
        reportUnreachable();
    }

    @Override
    public Runnable handOver() {
        List<Queued> batch = outbox;
        outbox = new ArrayList<>();
        return () -> queue.addAll(batch);
    }

    @Override
    public boolean isEmpty() {
        return queue.isEmpty();
    }

    /**
     * Removes and returns the next item, or null if there is none. The item counts against the queue's limits until it
     * is passed to {@link #release}.
     *
     * <p>Repetitions of a heartbeat are dropped. A link that sends one item per round trip would otherwise fall ever
     * further behind if a round trip takes longer than the heartbeat interval.
     */
    public @Nullable Queued poll() {
        Queued next = queue.poll();
        if (next != null && next.message() instanceof Message.Heartbeat heartbeat) {
            while (!queue.isEmpty() && heartbeat.equals(queue.element().message())) {
                release(queue.remove());
            }
        }
        return next;
    }

    public void release(Queued item) {
        backlog.release(item.sizeBytes());
    }

    @Override
    public LazilySerializedPayload nextFrame() {
        List<Message> messages = new ArrayList<>(Math.min(queue.size(), config.maxFrameMessages));
        List<byte[]> notes = new ArrayList<>();
        int size = Batch.OVERHEAD_BYTES;
        for (Queued next = queue.peek();
                next != null
                        && size < FRAME_BYTES
                        && messages.size() + notes.size() < config.maxFrameMessages
                        && ((messages.isEmpty() && notes.isEmpty())
                                || size + next.frameBytes() <= config.maxFrameBytes);
                next = queue.peek()) {
            size += next.frameBytes();
            if (next.message() != null) {
                messages.add(next.message());
            }
            if (next.note() != null) {
                notes.add(next.note());
            }
            release(queue.remove());
        }
        return LazilySerializedPayload.of(batchCodec, new Batch(config.group, messages, notes));
    }

    @Override
    public void clear() {
        if (queue.isEmpty()) {
            return;
        }
        for (Queued item = queue.poll(); item != null; item = queue.poll()) {
            release(item);
        }
        reportUnreachable();
    }

    @Override
    public void reportUnreachable() {
        if (backlog.drop()) {
            inbox.unreachable(peer);
        }
    }

    @Override
    public void reportRefusedConnection() {
        inbox.connectionRefused(peer);
    }

    @Override
    public void caughtUp() {
        backlog.caughtUp();
    }
}
