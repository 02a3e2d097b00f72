package dev.coracle.transport.grpc;

import dev.coracle.codec.Dialect;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.Transport;
import dev.coracle.node.Transport.Inbound;
import dev.coracle.node.transport.DaemonThreads;
import dev.coracle.node.transport.HostPort;
import dev.coracle.node.transport.Waiting;
import dev.coracle.raft.Check;
import dev.coracle.raft.Message;
import dev.coracle.raft.MessageType;
import dev.coracle.transport.grpc.internal.calls.CallClient;
import dev.coracle.transport.grpc.internal.dial.Dialer;
import dev.coracle.transport.grpc.internal.local.GrpcSettings;
import dev.coracle.transport.grpc.internal.local.LocalGroup;
import dev.coracle.transport.grpc.internal.local.LocalGroups;
import dev.coracle.transport.grpc.internal.local.LocalIdentity;
import dev.coracle.transport.grpc.internal.local.PeerAdmission;
import dev.coracle.transport.grpc.internal.port.RequestShare;
import dev.coracle.transport.grpc.internal.raftify.RaftifyLink;
import dev.coracle.transport.grpc.internal.raftify.RaftifySnapshot;
import dev.coracle.transport.grpc.internal.server.TransportServer;
import dev.coracle.transport.grpc.internal.snapshots.OutgoingSnapshot;
import dev.coracle.transport.grpc.internal.snapshots.OutgoingSnapshots;
import dev.coracle.transport.grpc.internal.snapshots.StreamedSnapshot;
import dev.coracle.transport.grpc.internal.snapshots.TransferResources;
import dev.coracle.transport.grpc.internal.streams.GroupQueues;
import dev.coracle.transport.grpc.internal.streams.InboundStreams;
import dev.coracle.transport.grpc.internal.streams.MessageQueue;
import dev.coracle.transport.grpc.internal.streams.PeerLink;
import dev.coracle.transport.grpc.internal.streams.SendQueue;
import dev.coracle.transport.grpc.internal.streams.StreamLink;
import dev.coracle.transport.grpc.internal.support.CallerThreads;
import dev.coracle.transport.grpc.internal.support.Logs;
import dev.coracle.transport.grpc.internal.support.NetworkThreads;
import dev.coracle.transport.grpc.internal.support.Scheduler;
import dev.coracle.transport.grpc.internal.support.Throttle;
import dev.coracle.transport.grpc.internal.wire.Batch;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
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
 * The network of one node over gRPC: messages and snapshots to and from its peers, the framework's own requests, and
 * raftify's service, all on one port.
 *
 * <p>To each peer there is one long stream, which opens with a {@link Handshake}: nodes of another cluster, group or
 * version, or with another id than expected, are refused with a text that says what differs. All messages of a wake-up
 * leave as one frame. A peer that takes a plain connection of frames gets its messages there, without gRPC. Snapshots travel
 * on connections of their own and are stored durably before their message is handed in. In the dialect of raft-rs the
 * peers are called as raftify calls them instead.
 *
 * <p>Every queue has a limit. Towards a slow peer messages are dropped beyond it, and reported once as unreachable;
 * from a fast one no more is read than the node takes. It may be used as soon as it is bound: requests are answered
 * then, and streams of peers are let in once the node was started.
 *
 * <p>The transport of a {@linkplain GrpcTransportConfig.Builder#host host} is that of its root group, and carries the groups that
 * are {@linkplain #attach attached} over the same connections. There only {@link #flushAll} sends messages.
 */
public final class GrpcTransport implements Transport {
    private static final Logger LOG = LoggerFactory.getLogger(Logs.LOGGER_NAME);

    /** How long each of the five steps of closing may take; they end at once unless something hangs. */
    private static final long CLOSE_MILLIS = 400;

    /** One for each transfer at the default limit: one that verifies a large snapshot must not silence the others. */
    private static final int SNAPSHOT_THREADS = 4;

    private static final String NO_LONGER_LEADS = "this node no longer leads";

    private final GrpcSettings config;
    private final Scheduler scheduler = new Scheduler("coracle-net-timer");
    private final ExecutorService snapshotExecutor = DaemonThreads.pool("coracle-snapshot", SNAPSHOT_THREADS);
    final NetworkThreads threads;
    private final Dialer dialer;
    private final LocalGroups groups;
    private final LocalGroup root;
    private final LocalIdentity identity;
    private final PeerAdmission admission;
    private final InboundStreams streams;
    private final TransferResources outgoingResources;
    private final CallClient calls;
    private final GrpcClient client;
    private final TransportServer server;
    private final Map<Long, PeerLink> links = new ConcurrentHashMap<>();
    private final Map<Long, String> addresses = new ConcurrentHashMap<>();

    private final OutgoingSnapshots outgoing;

    /** Links with messages since the last flush. */
    private final Queue<PeerLink> dirty = new ConcurrentLinkedQueue<>();

    private boolean closed;

    private GrpcTransport(GrpcSettings config) throws IOException {
        this.config = config;
        groups = new LocalGroups(config);
        root = groups.root;
        identity = new LocalIdentity(config);
        admission = new PeerAdmission(config);
        streams = new InboundStreams(admission);
        threads = NetworkThreads.ofNode(config.ioThreads, config.grpcThreads, config.host);
        threads.onError(config.listener::failed);
        dialer = new Dialer(config.channelCredentials, threads, config.maxFrameBytes, config.maxConnections);
        outgoing = new OutgoingSnapshots(config.maxOutgoingSnapshots);
        outgoingResources = newTransferResources();
        calls = new CallClient(threads, dialer, config.admission.clusterKind(), config.maxFrameBytes, config.maxCalls);
        client = clientOf(root);
        try {
            server = new TransportServer(
                    config, identity.listenAddress, threads, newTransferResources(), groups, admission, streams);
        } catch (RuntimeException e) {
            threads.close(CLOSE_MILLIS);
            throw e;
        }
        try {
            server.start();
        } catch (IOException e) {
            closeThreads();
            throw e;
        }
        LOG.info("{} listens on {}", name(), boundAddress());
    }

    private String name() {
        return config.admission.isWaiting() ? "the temporary port of a node without an id" : Logs.node(config.id);
    }

    private GrpcClient clientOf(LocalGroup group) {
        return new GrpcClient(calls, group.member, group.clusterId, config.host ? new RequestShare() : null, () -> {});
    }

    private TransferResources newTransferResources() {
        return new TransferResources(
                snapshotExecutor, scheduler, new Throttle(scheduler, config.snapshotBytesPerSecond));
    }

    /**
     * Opens the port.
     *
     * @throws IOException if the address cannot be bound
     * @throws IllegalStateException if the application's gRPC libraries do not work together
     */
    public static GrpcTransport bind(GrpcTransportConfig config) throws IOException {
        return CallerThreads.open(() -> new GrpcTransport(config.settings));
    }

    /**
     * Sets what this node says from now on of where it listens, {@code host:port}, to those to whom it opens a stream:
     * they may not know yet, and could not answer. By default it says nothing. Any thread may call.
     *
     * @throws IllegalArgumentException if it is no address
     */
    public void advertise(String address) {
        HostPort.parse(address, "address");
        identity.advertise(address);
    }

    /**
     * Sets what this node tells those whom it calls of the starts with its data directory: random ids, the one at hand last.
     * By default it says nothing. Any thread may call.
     */
    public void tellStarts(List<Long> starts) {
        identity.tellStarts(List.copyOf(starts));
    }

    /** Where it listens, {@code host:port}, with the port that the system chose if it was asked to. */
    public String boundAddress() {
        return new HostPort(config.listenAddress.host(), server.port()).toString();
    }

    /** The most bytes of data and context that an entry may have; longer ones must be refused when proposed. */
    public int maxEntryBytes() {
        return config.maxFrameBytes - 2 * Batch.OVERHEAD_BYTES;
    }

    /** Single requests to nodes, over this node's connections, in its name. Closing it does nothing. */
    public GrpcClient client() {
        return client;
    }

    /** {@link GrpcClient#call} of {@link #client}. */
    public CompletableFuture<byte[]> call(String address, int kind, byte[] request, Duration timeout) {
        return client.call(address, kind, request, timeout);
    }

    /**
     * Adds a group to the transport of a host. Any thread may call.
     *
     * @param group the group's id, which is the same on all hosts
     * @param memberId the id of its member here, whose lower half is this host's id
     * @param clusterId the group's own cluster id, by which requests select {@code callHandler}
     * @param snapshots where its snapshots are read and stored, as those of group 0
     * @throws IllegalArgumentException if the group or the cluster id is in use, or the member belongs to another host
     * @throws UnsupportedOperationException if this node is no host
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

    private static void start(LocalGroup local, Inbound inbound) {
        Check.that(!local.inbox.isStarted(), "a transport is started once");
        local.inbox.start(inbound);
    }

    @Override
    public void send(long group, Message message) {
        send(root, group, message);
    }

    private void send(LocalGroup local, long group, Message message) {
        Check.that(group == config.group, "this transport carries group %d, not group %d", config.group, group);
        long peer = message.to();
        PeerLink link = links.get(config.nodeOf(peer));
        if (link == null || local.inbox.isClosed()) {
            local.inbox.unreachable(peer);
            if (message.type() == MessageType.INSTALL_SNAPSHOT) {
                local.inbox.snapshotStatus(peer, true);
            }
        } else if (message.type() == MessageType.INSTALL_SNAPSHOT) {
            outgoing.send(newTransfer(local, (Message.InstallSnapshot) message, link));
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

    /** An interrupted addition may leave a queue inconsistent, or never flushed. On a host, all groups depend on that queue. */
    private OutOfMemoryError failHost(OutOfMemoryError cause) {
        if (config.host) {
            config.listener.failed(cause);
        }
        return cause;
    }

    private OutgoingSnapshot newTransfer(LocalGroup local, Message.InstallSnapshot message, PeerLink link) {
        long node = config.nodeOf(message.to());
        Supplier<@Nullable String> address = () -> addresses.get(node);
        return config.dialect == Dialect.RAFT_RS
                ? new RaftifySnapshot(config, outgoingResources, dialer, local, message, address)
                : new StreamedSnapshot(
                        config, outgoingResources, dialer, identity, local, message, address, link::snapshotAddress);
    }

    @Override
    public void cancelSnapshots(long group) {
        outgoing.cancel(root, NO_LONGER_LEADS);
    }

    /** Notes travel on our own stream; in the dialect of raft-rs, whose protocol is raftify's, they are dropped. */
    @Override
    public void sendNote(long group, long peer, byte[] note) {
        sendNote(root, peer, note);
    }

    private void sendNote(LocalGroup local, long peer, byte[] note) {
        try {
            if (links.get(config.nodeOf(peer)) instanceof StreamLink link
                    && !local.inbox.isClosed()
                    && link.sendNote(local, peer, note)) {
                dirty.add(link);
            }
        } catch (OutOfMemoryError e) {
            throw failHost(e);
        }
    }

    /** Does nothing on a host, whose groups share {@link #flushAll}. */
    @Override
    public void flush() {
        if (!config.host) {
            flushAll();
        }
    }

    /** Sends what all groups have queued, as one frame for each peer. On a host, any thread may call. */
    public void flushAll() {
        for (PeerLink link = dirty.poll(); link != null; link = dirty.poll()) {
            link.flush();
        }
    }

    /**
     * Tells where a node is to be found, replacing what was known of it. A stream to it is opened at once.
     *
     * @throws IllegalArgumentException if the address is not {@code host:port}
     */
    @Override
    public synchronized void setPeer(long id, String address) {
        HostPort.parse(address, "address of " + Logs.node(id));
        admission.add(id);
        if (closed || id == config.id) {
            return;
        }
        addresses.put(id, address);
        CallerThreads.run(() -> links.computeIfAbsent(id, this::newLink).setAddress(address));
    }

    private PeerLink newLink(long id) {
        if (config.dialect == Dialect.RAFT_RS) {
            return new RaftifyLink(config, new MessageQueue(config, root.inbox, id), scheduler, dialer, id);
        }
        SendQueue queue = config.host ? new GroupQueues(config) : new MessageQueue(config, root.inbox, id);
        return new StreamLink(config, queue, scheduler, dialer, identity, id, () -> streams.sourceOf(id));
    }

    @Override
    public synchronized void removePeer(long id) {
        addresses.remove(id);
        PeerLink link = links.remove(id);
        if (link != null) {
            link.close();
        }
        outgoing.cancel(id, Logs.node(id) + " was removed");
        admission.remove(id);
        streams.refuseIfRemoved(id);
    }

    /**
     * Ends everything: streams are closed in an orderly way, requests that are under way break off, the threads end.
     * Takes two seconds at most, whatever hangs. Nothing is handed in afterwards. Closing again does
     * nothing. Not to be called on a thread of the transport.
     */
    @Override
    public void close() {
        synchronized (this) {
            if (closed) {
                return;
            }
            closed = true;
        }
        CallerThreads.run(this::shutDown);
    }

    private void shutDown() {
        groups.close();
        server.shutdown();
        links.values().forEach(PeerLink::close);
        outgoing.cancelAll("this node is closing");
        streams.closeAll();
        closeThreads();
        LOG.info("{} is closed", name());
    }

    private void closeThreads() {
        scheduler.shutdownNow();
        server.terminate(CLOSE_MILLIS);
        calls.closeStreams();
        dialer.close(CLOSE_MILLIS);
        server.dropSnapshots();
        // What still runs there may answer a call: the threads that would carry the answer end last.
        snapshotExecutor.shutdown();
        Waiting.upTo(CLOSE_MILLIS, snapshotExecutor::awaitTermination);
        threads.close(CLOSE_MILLIS);
        server.closeSockets();
    }

    /**
     * The transport of an attached group, whose node addresses it as group 0. A message goes to the host whose id is the lower
     * half of its receiver's id, so peers are set and removed only in the host's transport. Messages that the node does not
     * take at once are dropped.
     */
    public final class Group implements Transport {
        private final LocalGroup local;
        private final GrpcClient groupClient;

        private Group(LocalGroup local) {
            this.local = local;
            groupClient = clientOf(local);
        }

        /** Single requests over the host's connections, in this member's name and by default for its group. */
        public GrpcClient client() {
            return groupClient;
        }

        @Override
        public void start(Inbound inbound) {
            GrpcTransport.start(local, inbound);
        }

        @Override
        public void send(long group, Message message) {
            GrpcTransport.this.send(local, group, message);
        }

        @Override
        public void sendNote(long group, long peer, byte[] note) {
            GrpcTransport.this.sendNote(local, peer, note);
        }

        @Override
        public void cancelSnapshots(long group) {
            outgoing.cancel(local, NO_LONGER_LEADS);
        }

        /** Does nothing: see {@link GrpcTransport#flushAll}. */
        @Override
        public void flush() {}

        @Override
        public void setPeer(long id, String address) {}

        @Override
        public void removePeer(long id) {}

        /**
         * Ends the group's messages and snapshots, and waits while a snapshot is being written to its store. Its requests are
         * answered until {@link #detach}.
         */
        @Override
        public void close() {
            local.inbox.close();
            links.values().forEach(link -> link.forget(local));
            CallerThreads.run(() -> {
                outgoing.cancel(local, "its group is closing");
                server.dropSnapshots(local);
            });
        }

        /** Closes this transport, and refuses the group's further requests. The group may then be attached again. */
        public void detach() {
            close();
            groups.detach(local);
        }
    }
}
