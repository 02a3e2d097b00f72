package dev.coracle.transport.grpc.internal.local;

import dev.coracle.node.Transport.Inbound;
import dev.coracle.raft.Message;
import io.grpc.Status;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Delivers messages and reports to the local node, from its start until the transport closes. Thread-safe. */
public final class Inbox {
    private final long id;
    private final long group;
    private volatile @Nullable Inbound inbound;
    private volatile boolean closed;

    public Inbox(long id, long group) {
        this.id = id;
        this.group = group;
    }

    public void start(Inbound newInbound) {
        inbound = newInbound;
    }

    public boolean isStarted() {
        return inbound != null;
    }

    public void close() {
        closed = true;
    }

    public boolean isClosed() {
        return closed;
    }

    /** Delivers a message. Returns false if the node's queue is full, or the transport is not started or is closed. */
    public boolean offer(Message message) {
        Inbound in = inbound;
        return in != null && !closed && in.offer(group, message);
    }

    /** Delivers a batch, and returns how many of its messages the node accepted. */
    public int offer(List<Message> batch) {
        Inbound in = inbound;
        return in == null || closed ? 0 : in.offer(group, batch);
    }

    /** Delivers a note: auxiliary data that a peer sent along with its Raft messages. */
    public void offerNote(long from, byte[] note) {
        Inbound in = inbound;
        if (in != null && !closed) {
            in.offerNote(group, from, note);
        }
    }

    public void unreachable(long peer) {
        Inbound in = inbound;
        if (in != null && !closed) {
            in.unreachable(group, peer);
        }
    }

    public void connectionRefused(long peer) {
        Inbound in = inbound;
        if (in != null && !closed) {
            in.connectionRefused(group, peer);
        }
    }

    public void snapshotStatus(long peer, boolean failed) {
        Inbound in = inbound;
        if (in != null && !closed) {
            in.snapshotStatus(group, peer, failed);
        }
    }

    /** Returns why a message received from {@code sender} is invalid, or null if it is valid. */
    public @Nullable Status fault(Message message, long sender) {
        if (message.type().isLocal()) {
            return Status.INVALID_ARGUMENT.withDescription(
                    "Message.type: " + message.type().etcdName() + " is a local message and must not be sent");
        }
        if (message.from() != sender) {
            return Status.INVALID_ARGUMENT.withDescription("Message.from: " + Long.toUnsignedString(message.from())
                    + " is not the sender " + Long.toUnsignedString(sender));
        }
        if (message.to() != id) {
            return Status.INVALID_ARGUMENT.withDescription("Message.to: " + Long.toUnsignedString(message.to())
                    + " is not this node, " + Long.toUnsignedString(id));
        }
        return null;
    }
}
