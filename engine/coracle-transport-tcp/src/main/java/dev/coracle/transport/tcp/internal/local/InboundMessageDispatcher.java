package dev.coracle.transport.tcp.internal.local;

import dev.coracle.node.Transport.Inbound;
import dev.coracle.raft.Message;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Delivers messages and reports to the local node of one group, from its start until its transport closes. Thread-safe. */
public final class InboundMessageDispatcher {

    private final long group;
    private volatile @Nullable Inbound inbound;
    private volatile boolean closed;

    public InboundMessageDispatcher(long group) {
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
}
