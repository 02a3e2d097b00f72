package dev.coracle.transport.http;

import dev.coracle.node.transport.HostPort;
import dev.coracle.node.transport.SendQueueLimiter;
import dev.coracle.raft.Message;
import dev.coracle.raft.MessageType;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * All connections to one peer. The peer opens two streams on which this node sends, and this node opens two on which it
 * receives. While no stream is open, messages are sent as POST requests.
 *
 * <p>The node's event loop collects outgoing messages, and passes them to the network event loop at each flush.
 * Everything else runs on the network event loop.
 */
final class PeerConnections {
    private static final Logger LOG = LoggerFactory.getLogger(HttpTransport.class);

    final TransportContext context;
    final long peer;

    private final SendQueueLimiter backlog;

    private volatile boolean active;

    // The messages that were queued since the last flush. Used only by the node's event loop.
    private List<QueuedMessage> outbox = new ArrayList<>();

    // The following fields are used only by the network event loop.
    private final StreamWriter appendWriter;
    private final StreamWriter messageWriter;
    private final StreamReader appendReader;
    private final StreamReader messageReader;
    private final HttpPostSender poster;
    private final PeerLatencyProber prober;
    private @Nullable HostPort address;
    private @Nullable OutgoingSnapshot snapshot;
    private boolean member;
    private boolean closed;
    private @Nullable Refusal lastRefusal;

    PeerConnections(TransportContext context, long peer) {
        this.context = context;
        this.peer = peer;
        backlog = new SendQueueLimiter(context.config.maxQueueMessages, context.config.maxQueueBytes);
        appendWriter = new StreamWriter(this, StreamType.APPENDS);
        messageWriter = new StreamWriter(this, StreamType.MESSAGES);
        appendReader = new StreamReader(this, StreamType.APPENDS);
        messageReader = new StreamReader(this, StreamType.MESSAGES);
        poster = new HttpPostSender(this);
        prober = new PeerLatencyProber(this);
    }

    String name() {
        return TransportContext.name(peer);
    }

    /**
     * Queues a message for the next flush, and returns true if it is the first since the last flush. Called only by the
     * node's event loop.
     */
    boolean send(Message message) {
        int size = context.messages.sizeOf(message);
        int most = context.config.maxFrameBytes - HttpSettings.OVERHEAD_BYTES;
        if (size > most) {
            LOG.error(
                    "{}: a {} of {} bytes is more than the limit of {} and cannot be sent",
                    name(),
                    message.type().etcdName(),
                    size,
                    most);
            drop();
            return false;
        }
        if (!backlog.reserve(size)) {
            drop();
            return false;
        }
        outbox.add(new QueuedMessage(message, size));
        return outbox.size() == 1;
    }

    /** Removes and returns the messages queued since the last flush. Called only by the node's event loop. */
    List<QueuedMessage> takeOutbox() {
        List<QueuedMessage> batch = outbox;
        outbox = new ArrayList<>();
        return batch;
    }

    /**
     * Queues a message from outside the node's event loop. Returns false if the message is too large or the queue is
     * full.
     */
    boolean offer(Message message) {
        int size = context.messages.sizeOf(message);
        if (size > context.config.maxFrameBytes - HttpSettings.OVERHEAD_BYTES || !backlog.reserve(size)) {
            return false;
        }
        context.run(() -> enqueue(List.of(new QueuedMessage(message, size))));
        return true;
    }

    /**
     * Stops counting a message toward the limits of the peer's send queue, after the message has been sent or dropped.
     */
    void release(QueuedMessage queued) {
        backlog.release(queued.sizeBytes());
    }

    /** Records a lost message, and reports the peer as unreachable once per outage. May be called from any thread. */
    void drop() {
        context.config.listener.sendFailed(peer);
        if (backlog.drop()) {
            context.unreachable(peer);
        }
    }

    /**
     * Records that the send queue has drained. Only the first dropped message of an outage is reported, and this call
     * ends the outage.
     */
    void caughtUp() {
        backlog.caughtUp();
    }

    /** Drops all messages in the given queue. */
    void dropAll(ArrayDeque<QueuedMessage> queue) {
        if (queue.isEmpty()) {
            return;
        }
        for (QueuedMessage queued = queue.poll(); queued != null; queued = queue.poll()) {
            release(queued);
        }
        drop();
    }

    /** Sends each message of a batch on a suitable stream, or by POST if none is open. */
    void enqueue(List<QueuedMessage> batch) {
        for (int i = 0; i < batch.size(); i++) {
            QueuedMessage queued = batch.get(i);
            if (closed) {
                release(queued);
                drop();
            } else if (queued.message().type() == MessageType.APPEND && appendWriter.isAttached()) {
                appendWriter.add(queued);
            } else if (messageWriter.isAttached()) {
                messageWriter.add(queued);
            } else {
                poster.add(queued);
            }
        }
        appendWriter.pump();
        messageWriter.pump();
        poster.pump();
    }

    /** Sends a snapshot on its own connection. Only one snapshot is sent to the peer at a time. */
    void sendSnapshot(Message.InstallSnapshot message) {
        HostPort target = address;
        if (closed || target == null) {
            context.snapshotStatus(peer, true);
        } else if (snapshot != null) {
            LOG.warn(
                    "snapshot {} to {}: another transfer is in progress",
                    message.snapshot().index(),
                    name());
            context.snapshotStatus(peer, true);
        } else {
            snapshot = new OutgoingSnapshot(this, target, message);
            snapshot.start();
        }
    }

    void cancelSnapshot(String reason) {
        if (snapshot != null) {
            snapshot.cancel(reason);
        }
    }

    void snapshotEnded(boolean failed) {
        snapshot = null;
        context.snapshotStatus(peer, failed);
    }

    /**
     * Sets the peer's address.
     *
     * @param known true for a cluster member, and false for an unknown node that only advertised its address
     */
    void setAddress(HostPort newAddress, boolean known) {
        if (closed || (newAddress.equals(address) && member == known)) {
            return;
        }
        member = member || known;
        if (!newAddress.equals(address)) {
            address = newAddress;
            poster.disconnect();
            appendReader.stop();
            messageReader.stop();
        }
        if (member) {
            appendReader.start();
            messageReader.start();
            prober.start();
        }
    }

    @Nullable
    HostPort address() {
        return address;
    }

    /**
     * Checks whether the peer is a cluster member. Only members may open streams; messages to any other node are sent
     * by POST.
     */
    boolean isMember() {
        return member && !closed;
    }

    StreamWriter writer(StreamType type) {
        return type == StreamType.APPENDS ? appendWriter : messageWriter;
    }

    /** Closes this link permanently. Queued messages are dropped, and streams are closed gracefully. */
    void close(String reason) {
        if (closed) {
            return;
        }
        closed = true;
        appendWriter.finish();
        messageWriter.finish();
        appendReader.stop();
        messageReader.stop();
        poster.disconnect();
        prober.stop();
        cancelSnapshot(reason);
        if (active) {
            active = false;
            context.config.listener.inactive(peer, reason);
        }
    }

    /** Marks the peer as reachable after a successful operation. */
    void activate() {
        if (!active && !closed) {
            active = true;
            LOG.info("{} at {}: active", name(), address);
            context.config.listener.active(peer);
        }
    }

    /** Marks the peer as unreachable after a failed operation. */
    void deactivate(String reason) {
        if (active) {
            active = false;
            LOG.warn("{} at {}: inactive, {}", name(), address, reason);
            context.config.listener.inactive(peer, reason);
        }
    }

    /**
     * Records that the peer accepted a stream. The peer's next refusal is then reported even if it equals the previous
     * one.
     */
    void accepted() {
        lastRefusal = null;
    }

    /** Records that the peer is reachable but has refused this node. */
    void refused(PeerHttpResponse answer) {
        refused(answer.refusal(), answer.text());
    }

    void refused(Refusal refusal, String text) {
        if (refusal != lastRefusal) {
            lastRefusal = refusal;
            context.config.listener.refused(peer, refusal, text);
        }
    }

    /** Returns true if the most recent operation with the peer succeeded. May be called from any thread. */
    boolean isActive() {
        return active;
    }

    /** Returns true if both outgoing streams are open: one for append messages, and one for all other messages. */
    boolean isStreaming() {
        return appendWriter.isAttached() && messageWriter.isAttached();
    }
}
