package dev.coracle.testkit.internal.world;

import dev.coracle.codec.CodecException;
import dev.coracle.codec.Dialect;
import dev.coracle.codec.internal.MessageCodec;
import dev.coracle.codec.internal.ProtobufCodec;
import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.Transport;
import dev.coracle.raft.Message;
import dev.coracle.testkit.internal.base.SimulationTimeouts;
import dev.coracle.transport.tcp.internal.spi.CallHandler;
import dev.coracle.transport.tcp.internal.spi.Connection;
import dev.coracle.transport.tcp.internal.spi.Handshake;
import dev.coracle.transport.tcp.internal.spi.RefusalCode;
import dev.coracle.transport.tcp.internal.spi.Verdict;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongConsumer;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The network endpoint of one simulated process. It manages the links to peers, performs handshakes, and sends and
 * receives Raft messages in frames. It serves one Raft group for a standalone member, and several for a host.
 */
final class SimulatedNetworkEndpoint {
    /** The interval at which a member repeats its handshake with each peer, as if their connection had broken. */
    private static final long STREAM_NANOS = 2_000_000_000;

    /**
     * The delay before a refused handshake is retried, as on a real link. Retries are needed because a peer refuses a
     * member at a new address until it notices that the old address is dead.
     */
    private static final long RETRY_NANOS = 2 * SimulationTimeouts.ELECTION_NANOS;

    /** The bit mask that extracts the host ID from the member ID of a replica on a multi-group host. */
    static final long HOST_BITS = 0xffff_ffffL;

    /** The group ID that a host sends in its handshake, which stands for all its groups. */
    private static final long ALL_GROUPS = -1;

    private static final Connection CONNECTION = new Connection(null, null);
    private static final ProtobufCodec<Message> CODEC =
            MessageCodec.of(Dialect.NATIVE).messages();

    /**
     * A batch of encoded Raft messages for the peer {@code to}, organized by Raft group. On a multi-group host, the
     * batch also carries {@link Note}s, the extra data attached to heartbeats.
     */
    record Frame(SimulatedNetworkEndpoint from, long to, Map<Long, List<byte[]>> batches, List<Note> notes) {}

    /** The extra data that a group's member attaches to a heartbeat or a heartbeat response. */
    record Note(long group, long from, long to, byte[] bytes) {}

    private final SimulatedNetwork network;
    private final SimProcess process;
    private final World.Binding binding;
    private final SimulatedRemoteCalls calls;
    private final SimulatedNetworkLinks.Port port;
    private final SimulatedGroupNetwork root;
    private final Map<Long, SimulatedGroupNetwork> groups = new TreeMap<>();
    private final Map<Long, String> peers = new HashMap<>();
    private final Map<Long, Frame> outgoing = new LinkedHashMap<>();
    private final Set<Long> removed = new HashSet<>();
    private final Map<Long, RefusalCode> refusedBy = new HashMap<>();

    /** The connection status that this endpoint last reported to the local member, by peer ID. */
    private final Map<Long, Boolean> connected = new HashMap<>();

    private String advertised = "";
    private List<Long> starts = List.of();
    private boolean calledByPeer;
    private boolean closed;

    SimulatedNetworkEndpoint(
            SimulatedNetwork network,
            SimProcess process,
            World.Binding binding,
            boolean isHost,
            SimulatedRemoteCalls calls) {
        this.network = network;
        this.process = process;
        this.binding = binding;
        this.calls = calls;
        port = new SimulatedNetworkLinks.Port(process, binding, isHost, this::handlerOf);
        root = attach(0, binding.id(), binding.clusterId(), binding.snapshots(), binding.callHandler());
    }

    SimulatedNetworkLinks.Port port() {
        return port;
    }

    SimulatedGroupNetwork root() {
        return root;
    }

    boolean isOpen() {
        return !closed && !process.hasEnded();
    }

    boolean isClosed() {
        return closed;
    }

    boolean wasCalledByPeer() {
        return calledByPeer;
    }

    SimulatedGroupNetwork attach(
            long group, long memberId, long clusterId, SnapshotStore snapshots, CallHandler handler) {
        if (groups.containsKey(group) || handlerOf(clusterId) != null || peerOf(memberId) != binding.id()) {
            throw new IllegalArgumentException("group " + group + " with the cluster id " + clusterId + " and member "
                    + memberId + " is attached already, or belongs to another host than " + binding.id());
        }
        Caller caller = calls.caller(process, clusterId, binding.admission().clusterKind(), memberId);
        SimulatedGroupNetwork attached = new SimulatedGroupNetwork(
                network,
                this,
                new SimulatedGroupNetwork.Identity(group, memberId, clusterId),
                snapshots,
                handler,
                caller);
        groups.put(group, attached);
        return attached;
    }

    void detach(SimulatedGroupNetwork group) {
        groups.remove(group.identity().group(), group);
    }

    void close() {
        closed = true;
    }

    /**
     * Returns this process's member of a group if that member has the given ID and has started; otherwise returns null.
     */
    @Nullable
    SimulatedGroupNetwork receiver(long group, long memberId) {
        SimulatedGroupNetwork found = groups.get(group);
        return found != null && found.isStarted() && found.identity().memberId() == memberId ? found : null;
    }

    private @Nullable CallHandler handlerOf(long clusterId) {
        for (SimulatedGroupNetwork group : groups.values()) {
            if (group.identity().clusterId() == clusterId) {
                return group.handler();
            }
        }
        return null;
    }

    // ---- peers

    /** Returns the id of the process that runs a member. */
    long peerOf(long memberId) {
        return port.isHost() ? memberId & HOST_BITS : memberId;
    }

    @Nullable
    String addressOf(long memberId) {
        return peers.get(peerOf(memberId));
    }

    void forPeersAt(String address, LongConsumer action) {
        peers.forEach((id, peer) -> {
            if (peer.equals(address)) {
                action.accept(id);
            }
        });
    }

    void advertise(String address) {
        advertised = address;
    }

    void tellStarts(List<Long> newStarts) {
        starts = newStarts;
    }

    void setPeer(long id, String address) {
        if (removed.remove(id)) {
            refusedBy.remove(id);
        }
        if (!address.equals(peers.put(id, address))) {
            process.after(network.delay(), () -> openStream(id, address));
        }
    }

    void removePeer(long id) {
        peers.remove(id);
        removed.add(id);
    }

    /**
     * Performs a handshake with a peer now, and repeats the handshake periodically. This imitates a real member,
     * which connects even when it has nothing to send, in order to make itself known to its peers.
     */
    private void openStream(long id, String address) {
        if (closed || !address.equals(peers.get(id))) {
            return;
        }
        SimulatedNetworkEndpoint target = network.listening(address);
        if (target != null && target.root.isStarted() && !isCutFrom(address)) {
            shakeHands(target, id);
        } else {
            disconnected(id);
        }
        long delayNanos = refusedBy.get(id) == RefusalCode.RUNS_ELSEWHERE ? RETRY_NANOS : STREAM_NANOS;
        process.after(delayNanos, () -> openStream(id, address));
    }

    boolean isCutFrom(String address) {
        return network.isCut(process.host().address(), address);
    }

    // ---- frames

    void enqueue(long group, Message message) {
        frameFor(message.to())
                .batches
                .computeIfAbsent(group, absent -> new ArrayList<>())
                .add(CODEC.encode(message));
    }

    void enqueue(Note note) {
        frameFor(note.to).notes.add(note);
    }

    private Frame frameFor(long member) {
        return outgoing.computeIfAbsent(
                peerOf(member), to -> new Frame(this, to, new LinkedHashMap<>(), new ArrayList<>()));
    }

    void flush() {
        for (Frame frame : outgoing.values()) {
            String address = peers.get(frame.to);
            if (address == null) {
                unreachable(frame.to);
            } else {
                network.transmit(frame, process.host().address(), address);
            }
        }
        outgoing.clear();
    }

    void arrive(Frame frame, String address) {
        arrive(frame, address, isCutFrom(address));
    }

    void arrive(Frame frame, String address, boolean cut) {
        long to = frame.to;
        SimulatedNetworkEndpoint target = network.listening(address);
        if (target == null || !target.root.isStarted() || cut) {
            lose(to);
            return;
        }
        if (!shakeHands(target, to)) {
            return;
        }
        Map<Long, List<Message>> batches = decode(frame);
        if (batches == null) {
            lose(to);
            return;
        }
        network.note(network.events().nowNanos());
        network.note(binding.id());
        network.note(to);
        for (List<Message> batch : batches.values()) {
            batch.forEach(
                    message -> network.note(message.type().ordinal() + 31 * message.index() + 97 * message.term()));
        }
        target.process.arrives(0, () -> {
            batches.forEach(target::deliver);
            frame.notes.forEach(target::deliver);
        });
    }

    /**
     * Decodes a batch of Raft messages. Returns null if the batch was damaged in transit, even if it would still
     * decode, because a real checksum would catch the damage.
     */
    private @Nullable Map<Long, List<Message>> decode(Frame frame) {
        Map<Long, List<Message>> batches = new LinkedHashMap<>();
        boolean broken = network.happens(network.conditions().damaged);
        try {
            for (Map.Entry<Long, List<byte[]>> batch : frame.batches.entrySet()) {
                List<Message> messages = new ArrayList<>();
                for (byte[] bytes : batch.getValue()) {
                    messages.add(CODEC.decode(broken ? network.damaged(bytes) : bytes));
                }
                batches.put(batch.getKey(), messages);
            }
        } catch (CodecException e) {
            return null;
        }
        return broken ? null : batches;
    }

    private void deliver(long group, List<Message> messages) {
        SimulatedGroupNetwork receiver = groups.get(group);
        if (receiver != null && (group != 0 || !network.isRootSilenced())) {
            long own = receiver.identity().memberId();
            messages.removeIf(message -> message.to() != own);
            receiver.offer(messages);
        }
    }

    void deliver(Note note) {
        SimulatedGroupNetwork receiver = receiver(note.group, note.to);
        if (receiver != null && (note.group != 0 || !network.isRootSilenced())) {
            receiver.tell(in -> in.offerNote(0, note.from, note.bytes.clone()));
        }
    }

    void lose(long to) {
        if (network.onLost()) {
            unreachable(to);
        }
    }

    private void unreachable(long to) {
        process.after(network.delay(), () -> {
            if (root.isStarted() && !closed) {
                tellGroups(to, (inbound, member) -> inbound.unreachable(0, member));
                disconnected(to);
            }
        });
    }

    void connectionRefused(long id) {
        process.after(
                network.delay() + network.delay(),
                () -> tellGroups(id, (inbound, member) -> inbound.connectionRefused(0, member)));
    }

    private void tellGroups(long peer, ObjLongConsumer<Transport.Inbound> news) {
        List.copyOf(groups.values()).forEach(group -> group.tellOf(peer, news));
    }

    void disconnected(long id) {
        process.after(0, () -> {
            if (!closed && !Boolean.FALSE.equals(connected.put(id, false))) {
                binding.listener().disconnected(id);
            }
        });
    }

    // ---- handshakes

    /**
     * Performs the handshake that opens a connection from this member to {@code target}, and returns whether both
     * members accept the connection. The simulation repeats the handshake before each frame of messages, as if the
     * connection broke every time.
     */
    boolean shakeHands(SimulatedNetworkEndpoint target, long to) {
        Handshake handshake = new Handshake(
                Handshake.VERSION,
                binding.clusterId(),
                port.isHost() ? ALL_GROUPS : 0,
                binding.id(),
                binding.incarnation(),
                to,
                advertised,
                // The list "starts" identifies the sender's recent process starts, and lets the receiver detect a
                // copied data directory. Omit the list if the sender's process has ended. On a real network, that
                // process's late messages would arrive without a handshake, and so without this check.
                process.hasEnded() ? List.of() : starts,
                binding.admission().clusterName(),
                binding.admission().clusterKind());
        Verdict verdict = target.examine(handshake);
        if (verdict.isAccepted()) {
            verdict = binding.admission().admitReceiver(target.binding.id(), target.binding.incarnation());
        }
        if (verdict.isAccepted()) {
            refusedBy.remove(to);
            if (!Boolean.TRUE.equals(connected.put(to, true))) {
                binding.listener().connected(to, target.binding.incarnation());
            }
            return true;
        }
        if (refusedBy.put(to, verdict.code()) != verdict.code()) {
            Verdict refusal = verdict;
            process.after(network.delay(), () -> {
                // If the peer is still refusing handshakes, mark it as disconnected. On a real network, the refusal
                // would close the connection.
                if (refusedBy.get(to) == refusal.code()) {
                    connected.remove(to, true);
                    binding.listener().refused(to, refusal.code(), refusal.text());
                }
            });
        }
        lose(to);
        return false;
    }

    private Verdict examine(Handshake handshake) {
        calledByPeer |= handshake.receiver() == binding.id() && handshake.node() != binding.id();
        if (handshake.clusterId() != binding.clusterId()) {
            if (handshake.receiver() == binding.id()) {
                binding.listener().mistaken(handshake);
            } else {
                binding.listener().misaddressed(handshake);
            }
            return Verdict.refused(RefusalCode.CLUSTER, "another cluster");
        }
        if (handshake.group() != (port.isHost() ? ALL_GROUPS : 0)) {
            return Verdict.refused(RefusalCode.GROUP, "one is a host, and the other a single member");
        }
        Verdict ofKind = binding.admission().admitKind(handshake.clusterKind());
        if (!ofKind.isAccepted()) {
            return ofKind;
        }
        if (removed.contains(handshake.node())) {
            return Verdict.refused(RefusalCode.REMOVED, "it was removed from the cluster");
        }
        if (handshake.receiver() != binding.id()) {
            return Verdict.refused(RefusalCode.RECEIVER, "another node is meant");
        }
        if (handshake.node() == binding.id()) {
            return Verdict.refused(RefusalCode.INCARNATION, "another node has the id of this one");
        }
        return binding.admission().admit(handshake, CONNECTION);
    }
}
