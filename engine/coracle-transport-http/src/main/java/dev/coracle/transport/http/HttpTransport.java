package dev.coracle.transport.http;

import dev.coracle.node.Transport;
import dev.coracle.node.transport.HostPort;
import dev.coracle.raft.Check;
import dev.coracle.raft.Message;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A transport that implements etcd's rafthttp protocol, so that etcd's Go nodes can be peers. It carries messages and
 * snapshots on a single port, and can be used as soon as it is bound.
 *
 * <p>Each node requests two streams from every peer, on which it receives that peer's messages. Snapshots, and messages
 * for which no stream is open, are sent by POST on separate connections. Invalid callers are refused with etcd's status
 * codes and messages. A message with the wrong sender, receiver or cluster gets status 400.
 *
 * <p>All queues are bounded. When the queue for a slow peer is full, messages are dropped and the peer is reported as
 * unreachable once. Reading from a fast peer pauses while the node cannot accept more.
 */
public final class HttpTransport implements Transport {
    private static final Logger LOG = LoggerFactory.getLogger(HttpTransport.class);

    /** The timeout for each step of closing. The steps finish immediately unless something hangs. */
    private static final long CLOSE_MILLIS = 500;

    private final HttpSettings config;
    private final TransportContext context;
    private final PeerRegistry peers;
    private final HttpServer server;

    /** The peer links that have queued messages since the last flush. Used only by the node's event loop. */
    private List<PeerConnections> dirty = new ArrayList<>();

    private boolean closed;

    private HttpTransport(HttpSettings config) throws IOException {
        this.config = config;
        context = new TransportContext(config);
        peers = new PeerRegistry(context);
        try {
            server = new HttpServer(context, peers);
        } catch (IOException e) {
            context.closeThreads(CLOSE_MILLIS);
            throw new IOException("listenAddress " + config.listenAddress + ": " + e.getMessage(), e);
        }
        LOG.info("{} listens on {}", TransportContext.name(config.id), boundAddress());
    }

    /**
     * Creates a transport, and binds it to the configured listen address.
     *
     * @throws IOException if the address cannot be bound
     */
    public static HttpTransport bind(HttpTransportConfig config) throws IOException {
        return new HttpTransport(config.settings);
    }

    /** Returns the {@code host:port} address on which this transport listens, with the port that was actually bound. */
    public String boundAddress() {
        return new HostPort(config.listenAddress.host(), server.port()).toString();
    }

    /**
     * Returns the maximum combined size of a log entry's data and context that this transport can carry. Larger entries
     * must be rejected when they are proposed.
     */
    public int maxEntryBytes() {
        return config.maxFrameBytes - 2 * HttpSettings.OVERHEAD_BYTES;
    }

    /**
     * Returns true if the most recent attempt to communicate with the peer succeeded. May be called from any thread.
     */
    public boolean isActive(long peer) {
        PeerConnections link = peers.link(peer);
        return link != null && link.isActive();
    }

    /**
     * Returns true if both outgoing streams to the peer are open: one for append messages, and one for all other
     * messages. No message then has to be sent as a separate POST request. May be called from any thread.
     */
    public boolean isStreaming(long peer) {
        PeerConnections link = peers.link(peer);
        return link != null && link.isStreaming();
    }

    /**
     * Forwards a proposal to the leader on behalf of this node, as an etcd follower does. The outcome is not reported,
     * and is visible only in the log. May be called from any thread.
     *
     * @return false if the proposal was not sent, because the leader's address is unknown or the queue is full
     */
    public boolean forward(Message.Propose proposal) {
        PeerConnections link = peers.link(proposal.to());
        return link != null && link.offer(proposal);
    }

    /**
     * Returns false, because peers of this transport cannot be relied on to apply {@code ConfChangeV2} entries. etcd's
     * raftexample silently ignores them, and etcd itself proposes only the older {@code ConfChange} format.
     */
    @Override
    public boolean takesNewerChanges() {
        return false;
    }

    @Override
    public void start(Inbound inbound) {
        Check.that(!context.isStarted(), "a transport is started once");
        context.start(inbound);
    }

    @Override
    public void send(long group, Message message) {
        Check.that(group == config.group, "this transport carries group %d, not group %d", config.group, group);
        long peer = message.to();
        PeerConnections link = peers.link(peer);
        if (message instanceof Message.InstallSnapshot snapshot) {
            if (link == null) {
                context.unreachable(peer);
                context.snapshotStatus(peer, true);
            } else {
                context.run(() -> link.sendSnapshot(snapshot));
            }
        } else if (link == null) {
            context.unreachable(peer);
        } else if (link.send(message)) {
            dirty.add(link);
        }
    }

    @Override
    public void cancelSnapshots(long group) {
        context.run(() -> peers.cancelSnapshots("this node is no longer the leader"));
    }

    @Override
    public void flush() {
        if (dirty.isEmpty()) {
            return;
        }
        List<PeerConnections> links = dirty;
        dirty = new ArrayList<>();
        List<List<QueuedMessage>> batches = new ArrayList<>(links.size());
        for (int i = 0; i < links.size(); i++) {
            batches.add(links.get(i).takeOutbox());
        }
        context.run(() -> {
            for (int i = 0; i < links.size(); i++) {
                links.get(i).enqueue(batches.get(i));
            }
        });
    }

    /**
     * Sets a peer's address, replacing any earlier one, and immediately opens the HTTP streams on which the peer's
     * messages arrive.
     *
     * @throws IllegalArgumentException if the address is neither {@code host:port} nor a URL with host and port, or if
     *     its scheme does not match this node's TLS setting
     */
    @Override
    public synchronized void setPeer(long id, String address) {
        HostPort parsed = PeerAddress.parse(address, config.tls(), "address of " + TransportContext.name(id));
        if (!closed && id != config.id) {
            peers.add(id, parsed);
        }
    }

    @Override
    public synchronized void removePeer(long id) {
        if (!closed) {
            peers.remove(id);
        }
    }

    /**
     * Shuts this transport down: closes streams gracefully, aborts snapshot transfers, and stops all threads. This
     * takes at most two seconds, even if something hangs, and no messages are delivered afterward. Later calls have no
     * effect. This method must not be called on one of the transport's threads.
     */
    @Override
    public void close() {
        synchronized (this) {
            if (closed) {
                return;
            }
            closed = true;
        }
        context.close();
        context.run(() -> {
            server.close();
            peers.closeAll();
        });
        context.closeThreads(CLOSE_MILLIS);
        LOG.info("{} is closed", TransportContext.name(config.id));
    }
}
