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

    /** Hands a message in; false if the node has no room, is not started, or the transport is closed. */
    public boolean offer(Message message) {
        Inbound in = inbound;
        return in != null && !closed && in.offer(group, message);
    }

    /** Hands messages in that arrived together, and returns how many were taken. */
    public int offer(List<Message> batch) {
        Inbound in = inbound;
        return in == null || closed ? 0 : in.offer(group, batch);
    }

    /** Hands a note in. */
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

    public void snapshotStatus(long peer, boolean failed) {
        Inbound in = inbound;
        if (in != null && !closed) {
            in.snapshotStatus(group, peer, failed);
        }
    }

    /** What is wrong with a message that claims to come from {@code sender}, or {@code null}. */
    public @Nullable Status fault(Message message, long sender) {
        if (message.type().isLocal()) {
            return Status.INVALID_ARGUMENT.withDescription(
                    "Message.type: " + message.type().etcdName() + " never leaves a node");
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
