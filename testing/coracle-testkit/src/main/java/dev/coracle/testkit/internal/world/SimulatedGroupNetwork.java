package dev.coracle.testkit.internal.world;

import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.foundation.world.Network;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.Transport;
import dev.coracle.raft.Message;
import dev.coracle.transport.tcp.internal.spi.CallHandler;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The simulated network as one Raft group sees it. All groups in a process share that process's {@link SimulatedNetworkEndpoint}. The
 * root group opens the port, and is the only group that controls the connections to peers.
 */
final class SimulatedGroupNetwork implements Network {
    private static final int MAX_OFFERS = 200;
    private static final long RETRY_NANOS = 1_000_000;

    record Identity(long group, long memberId, long clusterId) {}

    private final SimulatedNetwork network;
    private final SimulatedNetworkEndpoint endpoint;
    private final SimProcess process;
    private final Identity identity;
    private final SnapshotStore snapshots;
    private final CallHandler handler;
    private final Caller caller;
    private final boolean isRoot;
    private final boolean isHosted;
    private final Transport transport = new GroupTransport();
    private final List<SimulatedSnapshotTransfer> incoming = new ArrayList<>();

    /**
     * Maps each peer process to the ID of this group's member in that process, as learned from the most recent message.
     */
    private final Map<Long, Long> contacts = new HashMap<>();

    private Transport.@Nullable Inbound inbound;
    private boolean closed;

    SimulatedGroupNetwork(
            SimulatedNetwork network,
            SimulatedNetworkEndpoint endpoint,
            Identity identity,
            SnapshotStore snapshots,
            CallHandler handler,
            Caller caller) {
        this.network = network;
        this.endpoint = endpoint;
        this.process = endpoint.port().process();
        this.identity = identity;
        this.snapshots = snapshots;
        this.handler = handler;
        this.caller = caller;
        this.isRoot = identity.group == 0;
        this.isHosted = endpoint.port().isHost();
    }

    SimulatedNetworkEndpoint endpoint() {
        return endpoint;
    }

    Identity identity() {
        return identity;
    }

    SnapshotStore snapshots() {
        return snapshots;
    }

    CallHandler handler() {
        return handler;
    }

    /** Returns the snapshot transfers to this member that are in progress. */
    List<SimulatedSnapshotTransfer> incoming() {
        return incoming;
    }

    boolean isStarted() {
        return inbound != null && !closed;
    }

    boolean isClosed() {
        return closed || endpoint.isClosed();
    }

    /** Delivers a transport event to the node, unless the node has not started yet or its transport is closed. */
    void tell(Consumer<Transport.Inbound> news) {
        Transport.Inbound in = inbound;
        if (in != null && !isClosed()) {
            news.accept(in);
        }
    }

    /**
     * Delivers a transport event about a peer process to the local Raft node. {@code news} receives the member ID that
     * the peer has in this group.
     */
    void tellOf(long peer, ObjLongConsumer<Transport.Inbound> news) {
        Long member = isRoot ? Long.valueOf(peer) : contacts.get(peer);
        if (member != null) {
            tell(in -> news.accept(in, member));
        }
    }

    void offer(List<Message> messages) {
        messages.forEach(message -> contacts.put(endpoint.peerOf(message.from()), message.from()));
        // If the node's queue is full, a standalone member retries, but a multi-group host drops the messages. On a
        // host, waiting would block the other groups that share the connection.
        offer(messages, isHosted ? 0 : MAX_OFFERS);
    }

    private void offer(List<Message> messages, int retries) {
        tell(in -> {
            int taken = in.offer(0, messages);
            if (taken < messages.size() && retries > 0) {
                List<Message> rest = List.copyOf(messages.subList(taken, messages.size()));
                process.after(RETRY_NANOS, () -> offer(rest, retries - 1));
            }
        });
    }

    @Override
    public Transport transport() {
        return transport;
    }

    @Override
    public String boundAddress() {
        return process.host().address();
    }

    @Override
    public void advertise(String address) {
        if (isRoot) {
            endpoint.advertise(address);
        }
    }

    @Override
    public void tellStarts(List<Long> starts) {
        if (isRoot) {
            endpoint.tellStarts(starts);
        }
    }

    @Override
    public Network attach(long group, long memberId, long clusterId, SnapshotStore store, CallHandler callHandler) {
        if (!isRoot || !isHosted) {
            return Network.super.attach(group, memberId, clusterId, store, callHandler);
        }
        return endpoint.attach(group, memberId, clusterId, store, callHandler);
    }

    @Override
    public void flush() {
        endpoint.flush();
    }

    @Override
    public CompletableFuture<byte[]> call(String address, int kind, byte[] request, Duration timeout) {
        return caller.call(address, kind, request, timeout);
    }

    /**
     * Makes a remote call. A standalone member ignores {@code clusterId}, as it does on the real network, because only
     * multi-group hosts call peers under several cluster IDs.
     */
    @Override
    public CompletableFuture<byte[]> call(long clusterId, String address, int kind, byte[] request, Duration timeout) {
        return caller.call(isHosted ? clusterId : 0, address, kind, request, timeout);
    }

    @Override
    public CompletableFuture<byte[]> callInBundle(
            long clusterId, String address, int kind, byte[] request, Duration timeout) {
        return caller.callInBundle(clusterId, address, kind, request, timeout);
    }

    @Override
    public void close() {
        closeTransport();
        if (!isRoot) {
            endpoint.detach(this);
        }
    }

    private void closeTransport() {
        if (isRoot) {
            endpoint.close();
        } else {
            closed = true;
            // Abort incoming snapshot transfers, because they write to the group's directory, which a new replica may
            // start using immediately.
            List.copyOf(incoming).forEach(transfer -> transfer.end(true));
        }
    }

    private final class GroupTransport implements Transport {
        @Override
        public void start(Inbound newInbound) {
            inbound = newInbound;
            if (process.host().hasPower()) {
                process.host()
                        .reception()
                        .onNodeStarted(identity.group, process.host().disk());
            }
        }

        @Override
        public void setPeer(long id, String address) {
            if (isRoot) {
                endpoint.setPeer(id, address);
            }
        }

        @Override
        public void removePeer(long id) {
            if (isRoot) {
                endpoint.removePeer(id);
            }
        }

        @Override
        public void send(long group, Message message) {
            if (isClosed() || !process.host().hasPower()) {
                return;
            }
            network.observer(process, identity.group).onSend(message);
            contacts.put(endpoint.peerOf(message.to()), message.to());
            if (message instanceof Message.InstallSnapshot install) {
                SimulatedSnapshotTransfer.begin(network, SimulatedGroupNetwork.this, install);
            } else {
                endpoint.enqueue(identity.group, message);
            }
        }

        @Override
        public void sendNote(long group, long to, byte[] bytes) {
            String address = endpoint.addressOf(to);
            if (isClosed()
                    || address == null
                    || !process.host().hasPower()
                    || network.happens(network.conditions().lost)) {
                return;
            }
            SimulatedNetworkEndpoint.Note note =
                    new SimulatedNetworkEndpoint.Note(identity.group, identity.memberId, to, bytes);
            if (isHosted) {
                endpoint.enqueue(note);
                return;
            }
            network.events().after(network.delay(), () -> {
                SimulatedNetworkEndpoint target = network.listening(address);
                // Deliver the note (a small non-Raft message) only if the peer would accept a handshake, because notes
                // use the same connection as Raft messages.
                if (target != null
                        && !endpoint.isCutFrom(address)
                        && endpoint.shakeHands(target, endpoint.peerOf(to))) {
                    target.port().process().arrives(0, () -> target.deliver(note));
                }
            });
        }

        @Override
        public void flush() {
            if (!isHosted) {
                endpoint.flush();
            }
        }

        @Override
        public void close() {
            closeTransport();
        }
    }
}
