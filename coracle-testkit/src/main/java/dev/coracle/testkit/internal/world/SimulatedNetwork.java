package dev.coracle.testkit.internal.world;

import dev.coracle.Caller;
import dev.coracle.Network;
import dev.coracle.World;
import dev.coracle.codec.Codec;
import dev.coracle.codec.CodecException;
import dev.coracle.codec.Dialect;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.StorageException;
import dev.coracle.node.Transport;
import dev.coracle.raft.Message;
import dev.coracle.testkit.internal.base.EventQueue;
import dev.coracle.transport.grpc.Connection;
import dev.coracle.transport.grpc.Handshake;
import dev.coracle.transport.grpc.RaftServiceHandler;
import dev.coracle.transport.grpc.RefusalCode;
import dev.coracle.transport.grpc.Verdict;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The network between simulated hosts. Members perform the same handshake as in production, and then exchange frames. A
 * frame is a batch of encoded Raft messages. The {@link Conditions} determine how often frames are lost, delayed,
 * duplicated, reordered, replayed or damaged. A link between two hosts can also be cut, in each direction separately. A
 * snapshot travels in chunks from the sender's snapshot store to the receiver's. {@link RemoteCalls} carries
 * requests and their replies.
 */
public final class SimulatedNetwork {
    /**
     * The fault settings for the whole network. Each {@code int} field is the probability of one kind of fault, in
     * thousandths.
     */
    public static final class Conditions {
        public int lost;
        public int doubled;
        public int replayed;
        public int damaged;
        public int slow;
        public long maxDelayNanos = 500_000;
        long slowNanos = 50_000_000;
    }

    /** A listener through which a checker sees the Raft messages and snapshots that members send. */
    public interface Observer {
        /** Called when a member sends a Raft message. */
        default void onSend(Message message) {}

        /** Called when the transfer of a snapshot has succeeded or failed. */
        default void onSnapshot(Message.InstallSnapshot message, boolean failed) {}
    }

    private static final long MIN_DELAY_NANOS = 30_000;
    private static final int MAX_OFFERS = 200;
    private static final long RETRY_NANOS = 1_000_000;

    /** The interval at which a member repeats its handshake with each peer, as if their connection had broken. */
    private static final long STREAM_NANOS = 2_000_000_000;

    private static final int CHUNK_BYTES = 4_096;
    private static final int REMEMBERED_FRAMES = 64;
    private static final Connection CONNECTION = new Connection(null, null);

    /** The state of one direction of the connection between two addresses. */
    private static final class Link {
        private final String to;

        /** The most recent frames on this link, which are kept so that they can be replayed. */
        private final ArrayDeque<Frame> sent = new ArrayDeque<>();

        private boolean cut;

        /** The maximum extra delay of this link; 0 if it is not slowed down. */
        private long slowNanos;

        /**
         * The simulated time at which this link's connections were last reset. Frames and remote calls that were in
         * flight at that time are lost.
         */
        private long resetAtNanos = Long.MIN_VALUE;

        Link(String to) {
            this.to = to;
        }
    }

    private final EventQueue events;
    private final SplittableRandom random;
    private final Codec<Message> codec = Dialect.NATIVE.codec().messages();
    private final Map<String, Endpoint> endpoints = new HashMap<>();

    /** All links. The outer key is the sender's address, and the inner key is the receiver's address. */
    private final Map<String, Map<String, Link>> links = new HashMap<>();

    /** The links that have carried at least one frame of messages, in the order in which they were first used. */
    private final List<Link> used = new ArrayList<>();

    private final RemoteCalls calls;
    private Observer observer = new Observer() {};
    private Conditions conditions = new Conditions();
    private long trace = 0xcbf29ce484222325L;
    private long lostFrames;

    private record Frame(Endpoint from, long to, List<byte[]> messages) {}

    SimulatedNetwork(EventQueue events, SplittableRandom random) {
        this.events = events;
        this.random = random;
        calls = new RemoteCalls(events, new CallWires());
    }

    public void setObserver(Observer newObserver) {
        observer = newObserver;
    }

    public Conditions conditions() {
        return conditions;
    }

    /** Restores the normal conditions and the normal speed of every link. Links that are cut stay cut. */
    public void recover() {
        conditions = new Conditions();
        forEachLink(link -> link.slowNanos = 0);
    }

    /** Ends the network-wide faults by restoring the default {@link Conditions}. Cut or slowed links stay that way. */
    public void resetConditions() {
        conditions = new Conditions();
    }

    /** Repairs the link between two addresses in both directions, so that it is neither cut nor slowed down. */
    public void heal(String one, String other) {
        for (Link link : List.of(link(one, other), link(other, one))) {
            link.cut = false;
            link.slowNanos = 0;
        }
    }

    /**
     * Tells whether the latest member at {@code address} has ever received a peer's handshake addressed to its own id.
     * The member may have stopped since.
     */
    public boolean wasCalledByPeer(String address) {
        Endpoint endpoint = endpoints.get(address);
        return endpoint != null && endpoint.calledByPeer;
    }

    /** Adds a random delay of up to {@code nanos} to one direction of a link. A value of 0 removes the delay. */
    public void slowDown(String from, String to, long nanos) {
        link(from, to).slowNanos = nanos;
    }

    /** Resets all connections between two addresses. Frames in flight are lost, and open calls fail. */
    public void reset(String one, String other) {
        link(one, other).resetAtNanos = events.nowNanos();
        link(other, one).resetAtNanos = events.nowNanos();
        calls.breakAll((from, to) -> (from.equals(one) && to.equals(other)) || (from.equals(other) && to.equals(one)));
    }

    /**
     * Reports that the process at {@code address} has ended, as its operating system would by closing its connections.
     * Pending remote calls to that address fail, and the other members are told that their connections are gone.
     */
    public void ended(String address) {
        calls.breakAll((from, to) -> to.equals(address));
        endpoints
                .values()
                .forEach(endpoint -> endpoint.peers.forEach((id, peer) -> {
                    if (peer.equals(address)) {
                        endpoint.disconnected(id);
                        endpoint.connectionRefused(id);
                    }
                }));
    }

    /**
     * Blocks the traffic from {@code from} to {@code to}, like a firewall that rejects packets. Existing connections
     * are reset, and the sender's next attempt to connect is refused.
     */
    public void refuse(String from, String to) {
        cut(from, to);
        reset(from, to);
        Endpoint sender = listening(from);
        if (sender != null) {
            sender.peers.forEach((id, peer) -> {
                if (peer.equals(to)) {
                    sender.connectionRefused(id);
                }
            });
        }
    }

    /**
     * Delivers duplicates of the frames that were recently sent to {@code address}. Each duplicate arrives after a
     * random delay of up to {@code nanos}. Duplicates arrive even over a cut link, as if they had been in flight before
     * the cut.
     */
    public void replay(String address, long nanos) {
        for (Link link : used) {
            if (link.to.equals(address)) {
                for (Frame frame : List.copyOf(link.sent)) {
                    events.after(random.nextLong(nanos), () -> frame.from.arrive(frame, address, false));
                }
            }
        }
    }

    private Link link(String from, String to) {
        return links.computeIfAbsent(from, absent -> new HashMap<>()).computeIfAbsent(to, Link::new);
    }

    private void forEachLink(Consumer<Link> change) {
        links.values().forEach(targets -> targets.values().forEach(change));
    }

    private static boolean wasReset(Link link, long sentAtNanos) {
        return sentAtNanos <= link.resetAtNanos;
    }

    /**
     * Returns the incarnation of the member that listens at an address, or 0 if none listens. The incarnation is a
     * number that identifies the member's data directory.
     */
    public long incarnation(String address) {
        Endpoint endpoint = listening(address);
        return endpoint == null ? 0 : endpoint.binding.incarnation();
    }

    /**
     * Returns the handler with which the member at {@code address} serves RPCs in the protocol of raftify. Raftify is
     * another Raft library, with which Coracle is compatible. Returns null if no member listens at the address.
     */
    @Nullable
    public RaftServiceHandler service(String address) {
        Endpoint endpoint = listening(address);
        return endpoint == null ? null : endpoint.binding.raftServiceHandler();
    }

    /**
     * Returns a fingerprint for checking that two runs behaved identically. It is a hash of all delivered messages and
     * their arrival times.
     */
    public long trace() {
        return trace;
    }

    /** Returns the number of frames that were lost for any reason. */
    public long lost() {
        return lostFrames;
    }

    /** Cuts one direction of the link between two addresses. */
    public void cut(String from, String to) {
        link(from, to).cut = true;
    }

    /** Repairs one direction of the link between two addresses. */
    public void mend(String from, String to) {
        link(from, to).cut = false;
    }

    /** Repairs all links that are cut. */
    public void mend() {
        forEachLink(link -> link.cut = false);
    }

    Network bind(SimProcess process, World.Binding binding) {
        calls.forgetEndedCallers();
        if (binding.dialect() != Dialect.NATIVE) {
            throw new IllegalArgumentException(
                    "dialect: " + binding.dialect() + " cannot be simulated, only NATIVE can");
        }
        // Fail the calls that still wait for an earlier process at this address. A real host also resets such stale
        // connections when it comes back after a power cut.
        calls.breakAll((from, to) -> to.equals(process.host().address()));
        Endpoint endpoint = new Endpoint(process, binding);
        endpoints.put(process.host().address(), endpoint);
        return endpoint;
    }

    Caller caller(SimProcess process, String clusterKind) {
        return calls.caller(process, 0, clusterKind, 0);
    }

    private @Nullable Endpoint listening(String address) {
        Endpoint endpoint = endpoints.get(address);
        return endpoint == null || endpoint.closed || endpoint.process.hasEnded() ? null : endpoint;
    }

    private boolean isCut(String from, String to) {
        return link(from, to).cut;
    }

    private long delay(Link link) {
        return link.slowNanos == 0 ? delay() : delay() + random.nextLong(link.slowNanos);
    }

    private long delay() {
        long nanos = MIN_DELAY_NANOS + random.nextLong(Math.max(1, conditions.maxDelayNanos));
        return happens(conditions.slow) ? nanos + random.nextLong(conditions.slowNanos) : nanos;
    }

    private boolean happens(int partsOfAThousand) {
        return partsOfAThousand > 0 && random.nextInt(1000) < partsOfAThousand;
    }

    private void note(long value) {
        trace = (trace ^ value) * 0x100000001b3L;
    }

    /** The network as remote calls see it. */
    private final class CallWires implements Wires {
        @Override
        public @Nullable Port listening(String address) {
            Endpoint endpoint = SimulatedNetwork.this.listening(address);
            return endpoint == null ? null : new Port(endpoint.process, endpoint.binding);
        }

        @Override
        public boolean loses(SimProcess sender, String to) {
            return !sender.host().hasPower() || isCut(sender.host().address(), to) || happens(conditions.lost);
        }

        @Override
        public boolean wasReset(String from, String to, long sinceNanos) {
            return SimulatedNetwork.wasReset(link(from, to), sinceNanos);
        }

        @Override
        public long delay() {
            return SimulatedNetwork.this.delay();
        }

        @Override
        public long delay(String from, String to) {
            return SimulatedNetwork.this.delay(link(from, to));
        }

        @Override
        public void note(long value) {
            SimulatedNetwork.this.note(value);
        }
    }

    // ---- Raft messages

    /**
     * One member's attachment to the network. It is the member's transport, and receives the frames that are sent to
     * the member.
     */
    private final class Endpoint implements Network, Transport {
        private final SimProcess process;
        private final World.Binding binding;
        private final Caller caller;
        private final Map<Long, String> peers = new HashMap<>();
        private final Map<Long, List<byte[]>> outgoing = new HashMap<>();
        private final List<Long> flushed = new ArrayList<>();
        private final Set<Long> removed = new HashSet<>();
        private final List<Transfer> incoming = new ArrayList<>();
        private final Map<Long, RefusalCode> refusedBy = new HashMap<>();

        /** For each peer id, whether this endpoint last told its own member that the peer is connected. */
        private final Map<Long, Boolean> connected = new HashMap<>();

        private @Nullable Inbound inbound;
        private String advertised = "";
        private List<Long> starts = List.of();
        private boolean calledByPeer;
        private boolean closed;

        Endpoint(SimProcess process, World.Binding binding) {
            this.process = process;
            this.binding = binding;
            caller = calls.caller(
                    process, binding.clusterId(), binding.admission().clusterKind(), binding.id());
        }

        @Override
        public Transport transport() {
            return this;
        }

        @Override
        public void advertise(String address) {
            advertised = address;
        }

        @Override
        public void tellStarts(List<Long> newStarts) {
            starts = newStarts;
        }

        @Override
        public String boundAddress() {
            return process.host().address();
        }

        @Override
        public CompletableFuture<byte[]> call(String address, int kind, byte[] request, Duration timeout) {
            return caller.call(address, kind, request, timeout);
        }

        @Override
        public CompletableFuture<byte[]> callInBundle(
                long clusterId, String address, int kind, byte[] request, Duration timeout) {
            return caller.callInBundle(clusterId, address, kind, request, timeout);
        }

        @Override
        public void start(Inbound newInbound) {
            inbound = newInbound;
            if (process.host().hasPower()) {
                process.host().reception().onNodeStarted(process.host().disk());
            }
        }

        @Override
        public void setPeer(long id, String address) {
            removed.remove(id);
            if (!address.equals(peers.put(id, address))) {
                process.after(delay(), () -> openStream(id, address));
            }
        }

        /**
         * Performs a handshake with a peer now, and repeats the handshake periodically. This imitates a real member,
         * which connects even when it has nothing to send, in order to make itself known to its peers.
         */
        private void openStream(long id, String address) {
            if (closed || !address.equals(peers.get(id))) {
                return;
            }
            Endpoint target = listening(address);
            if (target != null
                    && target.inbound != null
                    && !isCut(process.host().address(), address)) {
                shakeHands(target, id);
            } else {
                disconnected(id);
            }
            process.after(STREAM_NANOS, () -> openStream(id, address));
        }

        @Override
        public void removePeer(long id) {
            peers.remove(id);
            removed.add(id);
        }

        @Override
        public void close() {
            closed = true;
        }

        @Override
        public void send(long group, Message message) {
            if (closed || !process.host().hasPower()) {
                return;
            }
            observer.onSend(message);
            if (message instanceof Message.InstallSnapshot install) {
                sendSnapshot(install);
                return;
            }
            List<byte[]> frame = outgoing.computeIfAbsent(message.to(), absent -> new ArrayList<>());
            if (frame.isEmpty()) {
                flushed.add(message.to());
            }
            frame.add(codec.encode(message));
        }

        @Override
        public void sendNote(long group, long to, byte[] note) {
            String address = peers.get(to);
            if (closed || address == null || !process.host().hasPower() || happens(conditions.lost)) {
                return;
            }
            events.after(delay(), () -> {
                Endpoint target = listening(address);
                // A note is a small message between members that is not part of Raft. Notes share a connection with
                // Raft messages, so a note also arrives only if the peer accepts that connection's handshake.
                if (target != null && !isCut(process.host().address(), address) && shakeHands(target, to)) {
                    target.process.arrives(0, () -> {
                        Inbound in = target.inbound;
                        if (in != null && !target.closed) {
                            in.offerNote(0, binding.id(), note.clone());
                        }
                    });
                }
            });
        }

        @Override
        public void flush() {
            for (long to : flushed) {
                List<byte[]> messages = outgoing.remove(to);
                String address = peers.get(to);
                if (address == null || messages == null) {
                    unreachable(to);
                } else {
                    transmit(new Frame(this, to, messages), address);
                }
            }
            flushed.clear();
        }

        private void transmit(Frame frame, String address) {
            long to = frame.to;
            Link link = link(process.host().address(), address);
            if (happens(conditions.lost)) {
                lose(to);
                return;
            }
            long now = events.nowNanos();
            events.after(delay(link), () -> {
                if (wasReset(link, now)) {
                    lose(to);
                } else {
                    arrive(frame, address);
                }
            });
            if (happens(conditions.doubled)) {
                events.after(delay(link), () -> arrive(frame, address));
            }
            ArrayDeque<Frame> before = link.sent;
            if (before.isEmpty()) {
                used.add(link);
            }
            if (!before.isEmpty() && happens(conditions.replayed)) {
                List<Frame> choice = List.copyOf(before);
                Frame old = choice.get(random.nextInt(choice.size()));
                events.after(delay(), () -> arrive(old, address));
            }
            before.addLast(frame);
            if (before.size() > REMEMBERED_FRAMES) {
                before.removeFirst();
            }
        }

        private void arrive(Frame frame, String address) {
            arrive(frame, address, isCut(process.host().address(), address));
        }

        private void arrive(Frame frame, String address, boolean cut) {
            long to = frame.to;
            Endpoint target = listening(address);
            if (target == null || target.inbound == null || cut) {
                lose(to);
                return;
            }
            if (!shakeHands(target, to)) {
                return;
            }
            List<Message> messages = new ArrayList<>();
            boolean broken = happens(conditions.damaged);
            try {
                for (byte[] bytes : frame.messages) {
                    messages.add(codec.decode(broken ? damaged(bytes) : bytes));
                }
            } catch (CodecException e) {
                lose(to);
                return;
            }
            if (broken) {
                // The simulation damaged this frame, but its messages still decoded. Drop the frame anyway, because a
                // checksum would catch the damage on a real network.
                lose(to);
                return;
            }
            note(events.nowNanos());
            note(binding.id());
            note(to);
            messages.forEach(message -> note(message.type().ordinal() + 31 * message.index() + 97 * message.term()));
            target.process.arrives(0, () -> target.offer(messages, 0));
        }

        private byte[] damaged(byte[] bytes) {
            if (random.nextBoolean()) {
                byte[] shorter = new byte[random.nextInt(bytes.length)];
                System.arraycopy(bytes, 0, shorter, 0, shorter.length);
                return shorter;
            }
            byte[] garbage = bytes.clone();
            garbage[random.nextInt(garbage.length)] = (byte) random.nextInt(256);
            return garbage;
        }

        /**
         * Performs the handshake that opens a connection from this member to {@code target}, and returns whether both
         * members accept the connection. The simulation repeats the handshake before each frame of messages, as if the
         * connection broke every time.
         */
        private boolean shakeHands(Endpoint target, long to) {
            Handshake handshake = new Handshake(
                    Handshake.VERSION,
                    binding.clusterId(),
                    0,
                    binding.id(),
                    binding.incarnation(),
                    to,
                    advertised,
                    // The receiver uses the sender's recent startups to detect a copied data directory. Omit them if
                    // the sender's process has ended: on a real network, a frame still in flight would need no new
                    // handshake.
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
                process.after(delay(), () -> {
                    // On a real link, a refusal ends its connection, and only the next one can be accepted.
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

        private void offer(List<Message> messages, int offers) {
            Inbound in = inbound;
            if (in == null || closed) {
                return;
            }
            int taken = in.offer(0, messages);
            if (taken < messages.size() && offers < MAX_OFFERS) {
                // The receiver did not take all messages, because its queue is full. Retry the rest later, to simulate
                // back-pressure.
                List<Message> rest = List.copyOf(messages.subList(taken, messages.size()));
                process.after(RETRY_NANOS, () -> offer(rest, offers + 1));
            }
        }

        private void lose(long to) {
            lostFrames++;
            // Report only some lost frames to the sender. A real sender does not notice every loss either.
            if (random.nextInt(3) == 0) {
                unreachable(to);
            }
        }

        private void unreachable(long to) {
            process.after(delay(), () -> {
                Inbound in = inbound;
                if (in != null && !closed) {
                    in.unreachable(0, to);
                    disconnected(to);
                }
            });
        }

        private void connectionRefused(long id) {
            process.after(delay() + delay(), () -> {
                Inbound in = inbound;
                if (in != null && !closed) {
                    in.connectionRefused(0, id);
                }
            });
        }

        private void disconnected(long id) {
            process.after(0, () -> {
                if (!closed && !Boolean.FALSE.equals(connected.put(id, false))) {
                    binding.listener().disconnected(id);
                }
            });
        }

        // ---- snapshots

        private void sendSnapshot(Message.InstallSnapshot install) {
            String address = peers.get(install.to());
            SnapshotStore.Source source;
            try {
                source = binding.snapshots()
                        .openToSend(0, install.snapshot().metadata().id(), install.to());
            } catch (StorageException e) {
                report(install, true);
                return;
            }
            if (address == null) {
                fail(install, source);
                return;
            }
            events.after(delay(), () -> {
                Endpoint target = listening(address);
                if (target == null
                        || target.inbound == null
                        || isCut(process.host().address(), address)
                        || !shakeHands(target, install.to())) {
                    fail(install, source);
                    return;
                }
                target.process.arrivesOrBreaks(
                        0, () -> receive(install, source, target, address), () -> fail(install, source));
            });
        }

        private void receive(
                Message.InstallSnapshot install, SnapshotStore.Source source, Endpoint target, String address) {
            if (target.incoming.stream().anyMatch(other -> other.install.term() > install.term())) {
                fail(install, source);
                return;
            }
            for (Transfer other : List.copyOf(target.incoming)) {
                if (other.install.term() < install.term()) {
                    other.end(true);
                }
            }
            SnapshotStore.Sink sink;
            try {
                sink = target.binding.snapshots().create(0, install.snapshot().metadata());
            } catch (StorageException e) {
                target.binding.listener().storageFailed(e);
                fail(install, source);
                return;
            }
            Transfer transfer = new Transfer(install, source, sink, target, address);
            target.incoming.add(transfer);
            target.process.host().reception().onBegin();
            transfer.sendNextChunk();
        }

        /**
         * The transfer of a snapshot from this member to a peer. As in the real gRPC transport, the transfer is aborted
         * if the peer starts to receive another snapshot from a later term. The transfer continues if the sender loses
         * leadership, because older versions of Coracle keep sending in that case.
         */
        private final class Transfer {
            private final Message.InstallSnapshot install;
            private final SnapshotStore.Source source;
            private final InputStream data;
            private final SnapshotStore.Sink sink;
            private final Endpoint target;
            private final String address;
            private boolean begun;

            Transfer(
                    Message.InstallSnapshot install,
                    SnapshotStore.Source source,
                    SnapshotStore.Sink sink,
                    Endpoint target,
                    String address) {
                this.install = install;
                this.source = source;
                this.data = source.data();
                this.sink = sink;
                this.target = target;
                this.address = address;
            }

            void sendNextChunk() {
                if (!target.incoming.contains(this)) {
                    return;
                }
                if (process.hasEnded()
                        || closed
                        || isCut(process.host().address(), address)
                        || happens(conditions.lost)) {
                    end(true);
                    return;
                }
                SnapshotReception reception = target.process.host().reception();
                try {
                    byte[] chunk = data.readNBytes(CHUNK_BYTES);
                    if (chunk.length == 0) {
                        if (reception.commit(
                                target.process.host().disk(),
                                sink,
                                source.metadata().id())) {
                            target.process.after(reception.delayNanos(), () -> target.offer(List.of(install), 0));
                        }
                        end(false);
                        return;
                    }
                    if (begun) {
                        sink.data().write(chunk);
                    } else {
                        begun = true;
                        reception.writeFirst(target.process.host().disk(), sink.data(), chunk, source.size());
                    }
                } catch (IOException | StorageException e) {
                    if (e instanceof StorageException storage) {
                        target.binding.listener().storageFailed(storage);
                    }
                    end(true);
                    return;
                }
                target.process.arrivesOrBreaks(delay() + reception.delayNanos(), this::sendNextChunk, () -> {
                    if (target.incoming.remove(this)) {
                        fail(install, source);
                    }
                });
            }

            void end(boolean failed) {
                target.incoming.remove(this);
                sink.close();
                close(source);
                report(install, failed);
            }
        }

        private void fail(Message.InstallSnapshot install, SnapshotStore.Source source) {
            close(source);
            report(install, true);
        }

        private void report(Message.InstallSnapshot install, boolean failed) {
            observer.onSnapshot(install, failed);
            process.after(delay(), () -> {
                Inbound in = inbound;
                if (in != null && !closed) {
                    in.snapshotStatus(0, install.to(), failed);
                }
            });
        }

        private static void close(SnapshotStore.Source source) {
            try {
                source.close();
            } catch (IOException e) {
                // Ignore the exception. The snapshot was only read, so no data is lost if closing it fails.
            }
        }
    }
}
