package dev.coracle.transport.grpc;

import dev.coracle.codec.Dialect;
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
import dev.coracle.transport.grpc.internal.local.Inbox;
import dev.coracle.transport.grpc.internal.local.LocalIdentity;
import dev.coracle.transport.grpc.internal.local.PeerAdmission;
import dev.coracle.transport.grpc.internal.raftify.RaftifyLink;
import dev.coracle.transport.grpc.internal.raftify.RaftifySnapshot;
import dev.coracle.transport.grpc.internal.server.TransportServer;
import dev.coracle.transport.grpc.internal.snapshots.OutgoingSnapshot;
import dev.coracle.transport.grpc.internal.snapshots.OutgoingSnapshots;
import dev.coracle.transport.grpc.internal.snapshots.StreamedSnapshot;
import dev.coracle.transport.grpc.internal.snapshots.TransferResources;
import dev.coracle.transport.grpc.internal.streams.InboundStreams;
import dev.coracle.transport.grpc.internal.streams.PeerLink;
import dev.coracle.transport.grpc.internal.streams.StreamLink;
import dev.coracle.transport.grpc.internal.support.CallerThreads;
import dev.coracle.transport.grpc.internal.support.Logs;
import dev.coracle.transport.grpc.internal.support.NetworkThreads;
import dev.coracle.transport.grpc.internal.support.Scheduler;
import dev.coracle.transport.grpc.internal.support.Throttle;
import dev.coracle.transport.grpc.internal.wire.Batch;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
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
 */
public final class GrpcTransport implements Transport {
    private static final Logger LOG = LoggerFactory.getLogger(Logs.LOGGER_NAME);

    /** How long each of the five steps of closing may take; they end at once unless something hangs. */
    private static final long CLOSE_MILLIS = 400;

    /** One for each transfer at the default limit: one that verifies a large snapshot must not silence the others. */
    private static final int SNAPSHOT_THREADS = 4;

    private final GrpcSettings config;
    private final Scheduler scheduler = new Scheduler("coracle-net-timer");
    private final ExecutorService snapshotExecutor = DaemonThreads.pool("coracle-snapshot", SNAPSHOT_THREADS);
    private final NetworkThreads threads;
    private final Dialer dialer;
    private final Inbox inbox;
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

    /** Links with messages since the last flush. Confined to the loop. */
    private final List<PeerLink> dirty = new ArrayList<>();

    private boolean closed;

    private GrpcTransport(GrpcSettings config) throws IOException {
        this.config = config;
        inbox = new Inbox(config.id, config.group);
        identity = new LocalIdentity(config);
        admission = new PeerAdmission(config);
        streams = new InboundStreams(admission);
        threads = new NetworkThreads(config.ioThreads);
        threads.onError(config.listener::failed);
        dialer = new Dialer(config.channelCredentials, threads, config.maxFrameBytes, config.maxConnections);
        outgoing = new OutgoingSnapshots(config.maxOutgoingSnapshots, inbox);
        outgoingResources = newTransferResources();
        calls = new CallClient(
                threads, dialer, config.id, config.admission.clusterKind(), config.maxFrameBytes, config.maxCalls);
        client = new GrpcClient(calls, config.clusterId, () -> {});
        try {
            server = new TransportServer(
                    config, identity.listenAddress, threads, newTransferResources(), inbox, admission, streams);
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

    @Override
    public void start(Inbound inbound) {
        Check.that(!inbox.isStarted(), "a transport is started once");
        inbox.start(inbound);
    }

    @Override
    public void send(long group, Message message) {
        Check.that(group == config.group, "this transport carries group %d, not group %d", config.group, group);
        long peer = message.to();
        PeerLink link = links.get(peer);
        if (link == null || inbox.isClosed()) {
            inbox.unreachable(peer);
            if (message.type() == MessageType.INSTALL_SNAPSHOT) {
                inbox.snapshotStatus(peer, true);
            }
        } else if (message.type() == MessageType.INSTALL_SNAPSHOT) {
            outgoing.send(newTransfer((Message.InstallSnapshot) message, link));
        } else if (link.send(message)) {
            dirty.add(link);
        }
    }

    private OutgoingSnapshot newTransfer(Message.InstallSnapshot message, PeerLink link) {
        long peer = message.to();
        Supplier<@Nullable String> address = () -> addresses.get(peer);
        return config.dialect == Dialect.RAFT_RS
                ? new RaftifySnapshot(config, outgoingResources, dialer, message, address)
                : new StreamedSnapshot(
                        config, outgoingResources, dialer, identity, message, address, link::snapshotAddress);
    }

    @Override
    public void cancelSnapshots(long group) {
        outgoing.cancelAll("this node no longer leads");
    }

    /** Notes travel on our own stream; in the dialect of raft-rs, whose protocol is raftify's, they are dropped. */
    @Override
    public void sendNote(long group, long peer, byte[] note) {
        if (links.get(peer) instanceof StreamLink link && !inbox.isClosed() && link.send(note)) {
            dirty.add(link);
        }
    }

    @Override
    public void flush() {
        for (int i = 0; i < dirty.size(); i++) {
            dirty.get(i).flush();
        }
        dirty.clear();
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
        return config.dialect == Dialect.RAFT_RS
                ? new RaftifyLink(config, inbox, scheduler, dialer, id)
                : new StreamLink(config, inbox, scheduler, dialer, identity, id, () -> streams.sourceOf(id));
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
        inbox.close();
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
}
