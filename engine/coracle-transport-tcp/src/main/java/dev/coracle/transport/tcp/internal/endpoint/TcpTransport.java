package dev.coracle.transport.tcp.internal.endpoint;

import static dev.coracle.node.transport.TransportSettingsValidator.require;

import dev.coracle.codec.Dialect;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.Transport;
import dev.coracle.node.Transport.Inbound;
import dev.coracle.node.transport.DaemonThreadFactory;
import dev.coracle.node.transport.HostPort;
import dev.coracle.node.transport.TerminationWaiter;
import dev.coracle.raft.Check;
import dev.coracle.raft.Message;
import dev.coracle.raft.MessageType;
import dev.coracle.transport.tcp.internal.calls.RpcClient;
import dev.coracle.transport.tcp.internal.dial.Dialer;
import dev.coracle.transport.tcp.internal.local.LocalGroupRegistration;
import dev.coracle.transport.tcp.internal.local.LocalGroupRegistry;
import dev.coracle.transport.tcp.internal.local.LocalNodeIdentity;
import dev.coracle.transport.tcp.internal.local.PeerHandshakeValidator;
import dev.coracle.transport.tcp.internal.local.TcpSettings;
import dev.coracle.transport.tcp.internal.optional.GrpcSupport;
import dev.coracle.transport.tcp.internal.port.GroupRequestQuota;
import dev.coracle.transport.tcp.internal.server.TransportServer;
import dev.coracle.transport.tcp.internal.snapshots.ChunkedSnapshotSender;
import dev.coracle.transport.tcp.internal.snapshots.OutgoingSnapshot;
import dev.coracle.transport.tcp.internal.snapshots.OutgoingSnapshots;
import dev.coracle.transport.tcp.internal.snapshots.SnapshotTransferResources;
import dev.coracle.transport.tcp.internal.spi.CallHandler;
import dev.coracle.transport.tcp.internal.spi.Handshake;
import dev.coracle.transport.tcp.internal.streams.InboundStreams;
import dev.coracle.transport.tcp.internal.streams.MultiGroupSendQueue;
import dev.coracle.transport.tcp.internal.streams.PeerLink;
import dev.coracle.transport.tcp.internal.streams.SendQueue;
import dev.coracle.transport.tcp.internal.streams.SingleGroupSendQueue;
import dev.coracle.transport.tcp.internal.streams.StreamingPeerLink;
import dev.coracle.transport.tcp.internal.support.BandwidthLimiter;
import dev.coracle.transport.tcp.internal.support.ClassLoaderLeakGuard;
import dev.coracle.transport.tcp.internal.support.NetworkThreads;
import dev.coracle.transport.tcp.internal.support.SingleThreadScheduler;
import dev.coracle.transport.tcp.internal.support.TransportLogging;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A node's transport. On a single port, it carries Raft messages and snapshots between peers, and request-response calls.
 * With {@link GrpcSupport}, it also serves raftify's service. Calls are served as soon as the port is bound, and peers'
 * streams are accepted once the node has started.
 *
 * <p>Each peer is reached through one long-lived stream, which begins with a {@link Handshake}. A node with a different
 * cluster, group, protocol version or ID than expected is refused, with a message that names the difference. All
 * messages of one flush are sent as one frame.
 * Snapshots use separate connections, and are stored durably before their message is delivered. With the raft-rs
 * dialect, peers are instead called through raftify's service.
 *
 * <p>All queues are bounded. When the queue for a slow peer is full, messages are dropped and the peer is reported as
 * unreachable once. Reading from a fast peer pauses while the node cannot accept more.
 *
 * <p>On a {@linkplain TcpSettings#host host}, which runs many Raft groups, this transport belongs to
 * the group that manages the hosts (the root group). It also carries all {@linkplain #attach attached} groups over the
 * same connections. Messages are then sent only by {@link #flushAll}.
 */
public final class TcpTransport implements Transport {
    private static final Logger LOG = LoggerFactory.getLogger(TransportLogging.LOGGER_NAME);

    /** The timeout for each step of shutting down the transport. A step ends immediately unless something hangs. */
    private static final long CLOSE_MILLIS = 400;

    /**
     * The number of threads for snapshot transfers. It equals the default limit on concurrent transfers, so that
     * verifying one large snapshot does not stall the other transfers.
     */
    private static final int SNAPSHOT_THREADS = 4;

    private static final String NO_LONGER_LEADS = "this node is no longer the leader";

    private final TcpSettings config;
    private final SingleThreadScheduler scheduler = new SingleThreadScheduler("coracle-net-timer");
    private final ExecutorService snapshotExecutor = DaemonThreadFactory.pool("coracle-snapshot", SNAPSHOT_THREADS);
    public final NetworkThreads threads;
    private final Dialer dialer;
    private final LocalGroupRegistry groups;
    private final LocalGroupRegistration root;
    private final LocalNodeIdentity identity;
    private final PeerHandshakeValidator admission;
    private final InboundStreams streams;
    private final SnapshotTransferResources outgoingResources;
    private final RpcClient calls;
    private final GrpcSupport.@Nullable Caller grpc;

    private final TcpClient client;
    private final TransportServer server;
    private final Map<Long, PeerLink> links = new ConcurrentHashMap<>();
    private final Map<Long, String> addresses = new ConcurrentHashMap<>();

    private final OutgoingSnapshots outgoing;

    /** The peer links that have queued messages since the last flush. */
    private final Queue<PeerLink> dirty = new ConcurrentLinkedQueue<>();

    private boolean closed;

    private TcpTransport(TcpSettings config) throws IOException {
        this.config = config;
        groups = new LocalGroupRegistry(config);
        root = groups.root;
        identity = new LocalNodeIdentity(config);
        admission = new PeerHandshakeValidator(config);
        streams = new InboundStreams(admission);
        threads = NetworkThreads.ofNode(config.ioThreads, config.host);
        threads.onError(config.listener::failed);
        outgoing = new OutgoingSnapshots(config.maxOutgoingSnapshots);
        outgoingResources = newTransferResources();
        try {
            dialer = new Dialer(config.channelCredentials, threads);
            calls = new RpcClient(
                    threads, dialer, config.admission.clusterKind(), config.maxFrameBytes, config.maxCalls);
            grpc = GrpcSupport.INSTALLED
                    .map(support ->
                            support.newCaller(config.channelCredentials, threads, dialer, calls, config.maxFrameBytes))
                    .orElse(null);
            if (grpc != null) {
                calls.useGrpc(grpc, config.dialect == Dialect.RAFT_RS);
            }
            client = clientOf(root);
            server = new TransportServer(
                    config, identity.listenAddress, threads, newTransferResources(), groups, admission, streams);
        } catch (IOException | RuntimeException | LinkageError e) {
            scheduler.shutdownNow();
            threads.close(CLOSE_MILLIS);
            throw e;
        }
        // A link could not schedule its next attempt if this thread failed to start later.
        scheduler.prestartCoreThread();
        LOG.debug("{} listens on {}", name(), boundAddress());
    }

    private String name() {
        return config.admission.isWaiting() ? "the bootstrap listener" : TransportLogging.node(config.id);
    }

    private TcpClient clientOf(LocalGroupRegistration group) {
        return new TcpClient(
                calls, group.member, group.clusterId, config.host ? new GroupRequestQuota() : null, () -> {});
    }

    private SnapshotTransferResources newTransferResources() {
        return new SnapshotTransferResources(
                snapshotExecutor, scheduler, new BandwidthLimiter(scheduler, config.snapshotBytesPerSecond));
    }

    /**
     * Creates a transport, and binds it to the configured listen address.
     *
     * @throws IllegalArgumentException if a setting is invalid
     * @throws IOException if the address cannot be bound
     * @throws IllegalStateException if the application's libraries are incompatible with each other
     */
    public static TcpTransport bind(TcpSettings settings) throws IOException {
        TcpSettings checked = (TcpSettings) settings.copy();
        checked.check();
        require(
                checked.dialect == Dialect.NATIVE || GrpcSupport.INSTALLED.isPresent(),
                "dialect",
                checked.dialect,
                GrpcSupport.NEEDS_MODULE);
        return ClassLoaderLeakGuard.open(() -> new TcpTransport(checked));
    }

    /**
     * Sets the {@code host:port} address that this node sends to a peer when it opens a stream. A peer that does not
     * know this node's address yet can then respond. By default, no address is sent. May be called from any thread.
     *
     * @throws IllegalArgumentException if the address is invalid
     */
    public void advertise(String address) {
        HostPort.parse(address, "address");
        identity.advertise(address);
    }

    /**
     * Sets the IDs of this node's recent startups, which are sent in every handshake. A peer compares them with the IDs
     * that it saw earlier, to detect that this node runs on a copy of its data directory. By default, no IDs are sent.
     * May be called from any thread.
     *
     * @param starts one random ID for each time that a process started with this data directory, oldest first
     */
    public void tellStarts(List<Long> starts) {
        identity.tellStarts(List.copyOf(starts));
    }

    /** Returns the {@code host:port} address on which this transport listens, with the port that was actually bound. */
    public String boundAddress() {
        return new HostPort(config.listenAddress.host(), server.port()).toString();
    }

    /**
     * Returns a client that sends requests over this node's connections and with this node's ID. Closing that client
     * has no effect.
     */
    public TcpClient client() {
        return client;
    }

    /**
     * Sends a request to the node at the given address. This is shorthand for {@link TcpClient#call} on
     * {@link #client}.
     */
    public CompletableFuture<byte[]> call(String address, int kind, byte[] request, Duration timeout) {
        return client.call(address, kind, request, timeout);
    }

    /**
     * Adds a Raft group to the transport of a multi-group host, and returns the transport that the group's node should
     * use. May be called from any thread.
     *
     * @param group the group's ID, which is the same on all hosts
     * @param memberId the ID of the group's local member, whose lower 32 bits must be this host's ID
     * @param clusterId the group's own cluster ID; incoming requests with this ID are routed to {@code callHandler}
     * @param snapshots the store for the group's snapshots; the transport always passes group ID 0 to this store
     * @throws IllegalArgumentException if the group ID or cluster ID is in use, or the member belongs to another host
     * @throws UnsupportedOperationException if this node is not a host
     */
    public Group attach(long group, long memberId, long clusterId, SnapshotStore snapshots, CallHandler callHandler) {
        if (!config.host) {
            throw new UnsupportedOperationException("only the transport of a host carries further groups");
        }
        return new Group(groups.attach(group, memberId, clusterId, snapshots, callHandler));
    }

    @Override
    public void start(Inbound inbound) {
        start(root, inbound);
    }

    private static void start(LocalGroupRegistration local, Inbound inbound) {
        Check.that(!local.inbox.isStarted(), "a transport is started once");
        local.inbox.start(inbound);
    }

    @Override
    public void send(long group, Message message) {
        send(root, group, message);
    }

    private void send(LocalGroupRegistration local, long group, Message message) {
        Check.that(group == config.group, "this transport carries group %d, not group %d", config.group, group);
        long peer = message.to();
        PeerLink link = links.get(config.nodeOf(peer));
        if (link == null || local.inbox.isClosed()) {
            local.inbox.unreachable(peer);
            if (message.type() == MessageType.INSTALL_SNAPSHOT) {
                local.inbox.snapshotStatus(peer, true);
            }
        } else if (message.type() == MessageType.INSTALL_SNAPSHOT) {
            outgoing.send(newTransfer(local, (Message.InstallSnapshot) message));
        } else {
            try {
                if (link.send(local, message)) {
                    dirty.add(link);
                }
            } catch (OutOfMemoryError e) {
                throw failHost(e);
            }
        }
    }

    /**
     * Reports an out-of-memory error during a send as a failure of the whole host. The error may have left a queue
     * inconsistent or unflushed, and all groups share that queue.
     */
    private OutOfMemoryError failHost(OutOfMemoryError cause) {
        if (config.host) {
            config.listener.failed(cause);
        }
        return cause;
    }

    private OutgoingSnapshot newTransfer(LocalGroupRegistration local, Message.InstallSnapshot message) {
        long node = config.nodeOf(message.to());
        Supplier<@Nullable String> address = () -> addresses.get(node);
        return config.dialect == Dialect.RAFT_RS
                ? Objects.requireNonNull(grpc).newTransfer(config, outgoingResources, local, message, address)
                : new ChunkedSnapshotSender(config, outgoingResources, dialer, identity, local, message, address);
    }

    @Override
    public void cancelSnapshots(long group) {
        outgoing.cancel(root, NO_LONGER_LEADS);
    }

    /**
     * Queues application data that accompanies a heartbeat. With the raft-rs dialect, the data is dropped, because
     * raftify's protocol cannot carry it.
     */
    @Override
    public void sendNote(long group, long peer, byte[] note) {
        sendNote(root, peer, note);
    }

    private void sendNote(LocalGroupRegistration local, long peer, byte[] note) {
        try {
            if (links.get(config.nodeOf(peer)) instanceof StreamingPeerLink link
                    && !local.inbox.isClosed()
                    && link.sendNote(local, peer, note)) {
                dirty.add(link);
            }
        } catch (OutOfMemoryError e) {
            throw failHost(e);
        }
    }

    /**
     * Sends the queued messages. In a process with many Raft groups (a host), this does nothing, because all groups are
     * flushed together by {@link #flushAll}.
     */
    @Override
    public void flush() {
        if (!config.host) {
            flushAll();
        }
    }

    /**
     * Sends the queued messages of all groups, as one frame per peer. On a multi-group host, this may be called from
     * any thread.
     */
    public void flushAll() {
        for (PeerLink link = dirty.poll(); link != null; link = dirty.poll()) {
            link.flush();
        }
    }

    /**
     * Sets a peer's address, replacing any earlier one, and immediately opens a stream to the peer.
     *
     * @throws IllegalArgumentException if the address is not {@code host:port}
     */
    @Override
    public synchronized void setPeer(long id, String address) {
        HostPort.parse(address, "address of " + TransportLogging.node(id));
        admission.add(id);
        if (closed || id == config.id) {
            return;
        }
        addresses.put(id, address);
        ClassLoaderLeakGuard.run(() -> links.computeIfAbsent(id, this::newLink).setAddress(address));
    }

    private PeerLink newLink(long id) {
        if (config.dialect == Dialect.RAFT_RS) {
            return Objects.requireNonNull(grpc)
                    .newLink(config, new SingleGroupSendQueue(config, root.inbox, id), scheduler, id);
        }
        SendQueue queue =
                config.host ? new MultiGroupSendQueue(config) : new SingleGroupSendQueue(config, root.inbox, id);
        return new StreamingPeerLink(config, queue, scheduler, dialer, identity, id, () -> streams.sourceOf(id));
    }

    @Override
    public synchronized void removePeer(long id) {
        addresses.remove(id);
        PeerLink link = links.remove(id);
        if (link != null) {
            link.close();
        }
        outgoing.cancel(id, TransportLogging.node(id) + " was removed");
        admission.remove(id);
        streams.refuseIfRemoved(id);
    }

    /**
     * Shuts this transport down: closes streams gracefully, aborts in-flight requests, and stops all threads. This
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
        ClassLoaderLeakGuard.run(this::shutDown);
    }

    private void shutDown() {
        groups.close();
        server.shutdown();
        links.values().forEach(PeerLink::close);
        outgoing.cancelAll("this node is closing");
        streams.closeAll();
        closeThreads();
        LOG.debug("{} is closed", name());
    }

    private void closeThreads() {
        scheduler.shutdownNow();
        server.terminate(CLOSE_MILLIS);
        calls.close(CLOSE_MILLIS);
        server.dropSnapshots();
        // Stop the network threads last, because snapshot tasks that are still running may need them to send a
        // response.
        snapshotExecutor.shutdown();
        TerminationWaiter.upTo(CLOSE_MILLIS, snapshotExecutor::awaitTermination);
        threads.close(CLOSE_MILLIS);
        server.closeSockets();
    }

    /**
     * The transport of one Raft group on a multi-group host. It shares the connections of the host's transport. The
     * group's node must call its methods with group ID 0, not with the group's real ID.
     *
     * <p>The lower 32 bits of a member ID are the ID of the member's host, and messages are routed by that host ID.
     * Peer addresses are therefore set only on the host's transport. An incoming message is dropped if the group's node
     * cannot accept it immediately.
     */
    public final class Group implements Transport {
        private final LocalGroupRegistration local;
        private final TcpClient groupClient;

        private Group(LocalGroupRegistration local) {
            this.local = local;
            groupClient = clientOf(local);
        }

        /**
         * Returns a client that sends requests over the host's connections. The requests carry the ID of this group's
         * local member, and are addressed to this group unless the caller specifies another cluster ID.
         */
        public TcpClient client() {
            return groupClient;
        }

        @Override
        public void start(Inbound inbound) {
            TcpTransport.start(local, inbound);
        }

        @Override
        public void send(long group, Message message) {
            TcpTransport.this.send(local, group, message);
        }

        @Override
        public void sendNote(long group, long peer, byte[] note) {
            TcpTransport.this.sendNote(local, peer, note);
        }

        @Override
        public void cancelSnapshots(long group) {
            outgoing.cancel(local, NO_LONGER_LEADS);
        }

        /** Does nothing, because {@link TcpTransport#flushAll} sends the messages of all groups together. */
        @Override
        public void flush() {}

        @Override
        public void setPeer(long id, String address) {}

        @Override
        public void removePeer(long id) {}

        /**
         * Stops the group's messages and snapshot transfers, and waits for any snapshot that is being written to its
         * store. The group's requests are still served until {@link #detach} is called.
         */
        @Override
        public void close() {
            local.inbox.close();
            links.values().forEach(link -> link.forget(local));
            ClassLoaderLeakGuard.run(() -> {
                outgoing.cancel(local, "its group is closing");
                server.dropSnapshots(local);
            });
        }

        /** Closes this group's transport and stops serving its requests. The group may then be attached again. */
        public void detach() {
            close();
            groups.detach(local);
        }
    }
}
