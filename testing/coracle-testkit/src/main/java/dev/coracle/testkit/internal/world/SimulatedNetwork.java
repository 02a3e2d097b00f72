package dev.coracle.testkit.internal.world;

import dev.coracle.codec.Dialect;
import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.foundation.world.Network;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.raft.Message;
import dev.coracle.testkit.internal.base.EventQueue;
import dev.coracle.transport.tcp.internal.spi.RaftServiceHandler;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The network between simulated hosts. Members perform the same handshake as in production, and then exchange frames. A
 * frame is a batch of encoded Raft messages. The {@link Conditions} determine how often frames are lost, delayed,
 * duplicated, reordered, replayed or damaged. A link between two hosts can also be cut, in each direction separately. An
 * {@link SimulatedNetworkEndpoint} is the port of one process, {@link SimulatedSnapshotTransfer} carries snapshots, and {@link SimulatedRemoteCalls} carries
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
        public long minDelayNanos = 30_000;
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

    private static final int REMEMBERED_FRAMES = 64;

    /** The state of one direction of the connection between two addresses. */
    private static final class Link {
        private final String to;

        /** The most recent message batches (frames) on this link, kept so that they can be replayed. */
        private final ArrayDeque<SimulatedNetworkEndpoint.Frame> sent = new ArrayDeque<>();

        private boolean cut;

        /** The maximum extra delay of this link; 0 if it is not slowed down. */
        private long slowNanos;

        /**
         * The simulated time at which this link's connections were last reset. Messages and remote calls that were in
         * flight at that time are lost.
         */
        private long resetAtNanos = Long.MIN_VALUE;

        Link(String to) {
            this.to = to;
        }
    }

    private final EventQueue events;
    private final SplittableRandom random;
    private final Map<String, SimulatedNetworkEndpoint> endpoints = new HashMap<>();

    /** All links. The outer key is the sender's address, and the inner key is the receiver's address. */
    private final Map<String, Map<String, Link>> links = new HashMap<>();

    /** The links that have carried at least one message, in the order in which they were first used. */
    private final List<Link> used = new ArrayList<>();

    /** Stale DNS entries: maps each name to the wrong address that it currently resolves to. */
    private final Map<String, String> staleNames = new HashMap<>();

    /**
     * The addresses that other clusters have taken over. Simulated stale DNS entries never redirect from or to these
     * addresses.
     */
    private final Set<String> takenOver = new HashSet<>();

    private final SimulatedRemoteCalls calls;
    private Observer observer = new Observer() {};
    private Conditions conditions = new Conditions();
    private long trace = 0xcbf29ce484222325L;
    private long lostFrames;
    private boolean rootSilenced;

    SimulatedNetwork(EventQueue events, SplittableRandom random) {
        this.events = events;
        this.random = random;
        calls = new SimulatedRemoteCalls(events, new CallWires());
    }

    public void setObserver(Observer newObserver) {
        observer = newObserver;
    }

    Observer observer(SimProcess process, long group) {
        return Objects.requireNonNullElse(process.observer(group), observer);
    }

    public Conditions conditions() {
        return conditions;
    }

    /** Restores the normal conditions and the normal speed of every link. Links that are cut stay cut. */
    public void recover() {
        resetConditions();
        forEachLink(link -> link.slowNanos = 0);
    }

    /** Ends the network-wide faults by restoring the default {@link Conditions}. Cut or slowed links stay that way. */
    public void resetConditions() {
        rootSilenced = false;
        staleNames.clear();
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
     * Tells whether a peer has ever connected to the member that was last started at {@code address}, with a handshake
     * that named that member's ID. The member may have stopped since then.
     */
    public boolean wasCalledByPeer(String address) {
        SimulatedNetworkEndpoint endpoint = endpoints.get(address);
        return endpoint != null && endpoint.wasCalledByPeer();
    }

    /**
     * Simulates a stale DNS entry, so that new calls to {@code name} reach {@code address}. Raft messages are not
     * affected, because their streams verify the receiver.
     */
    public void lead(String name, String address) {
        if (!takenOver.contains(name) && !takenOver.contains(address)) {
            staleNames.put(name, address);
        }
    }

    /**
     * Records that another cluster now uses an address, and excludes that address from simulated stale DNS entries. A
     * stale entry could otherwise lead a joining member or a new client to the wrong cluster, and they trust the first
     * cluster that they reach.
     */
    void onTakenOver(String address) {
        takenOver.add(address);
        staleNames.remove(address);
        staleNames.values().removeIf(address::equals);
    }

    /** Adds a random delay of up to {@code nanos} to one direction of a link. A value of 0 removes the delay. */
    public void slowDown(String from, String to, long nanos) {
        link(from, to).slowNanos = nanos;
    }

    /** Sets whether all messages of the hosts' root group are dropped. The other groups are not affected. */
    public void setRootSilenced(boolean silenced) {
        rootSilenced = silenced;
    }

    /**
     * Sets whether the network drops the acknowledgments for messages that other groups send to the given group. The
     * messages themselves still arrive.
     */
    public void setReceiptsLost(long clusterId, boolean areLost) {
        calls.setReceiptsLost(clusterId, areLost);
    }

    boolean isRootSilenced() {
        return rootSilenced;
    }

    /** Resets all connections between two addresses. Messages in flight are lost, and open calls fail. */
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
                .forEach(endpoint -> endpoint.forPeersAt(address, id -> {
                    endpoint.disconnected(id);
                    endpoint.connectionRefused(id);
                }));
    }

    /**
     * Blocks the traffic from {@code from} to {@code to}, like a firewall that rejects packets. Existing connections
     * are reset, and the sender's next attempt to connect is refused.
     */
    public void refuse(String from, String to) {
        cut(from, to);
        reset(from, to);
        SimulatedNetworkEndpoint sender = listening(from);
        if (sender != null) {
            sender.forPeersAt(to, sender::connectionRefused);
        }
    }

    /**
     * Delivers duplicates of the message batches that were recently sent to {@code address}. Each duplicate arrives
     * after a random delay of up to {@code nanos}. Duplicates arrive even over a cut link, as if they had been in
     * flight before the cut.
     */
    public void replay(String address, long nanos) {
        for (Link link : used) {
            if (link.to.equals(address)) {
                for (SimulatedNetworkEndpoint.Frame frame : List.copyOf(link.sent)) {
                    events.after(random.nextLong(nanos), () -> frame.from().arrive(frame, address, false));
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
        SimulatedNetworkEndpoint endpoint = listening(address);
        return endpoint == null ? 0 : endpoint.port().binding().incarnation();
    }

    /**
     * Returns the handler with which the member at {@code address} serves RPCs in the protocol of raftify. Raftify is
     * another Raft library, with which Coracle is compatible. Returns null if no member listens at the address.
     */
    @Nullable
    public RaftServiceHandler service(String address) {
        SimulatedNetworkEndpoint endpoint = listening(address);
        return endpoint == null ? null : endpoint.port().binding().raftServiceHandler();
    }

    /**
     * Returns a fingerprint for checking that two runs behaved identically. It is a hash of all delivered messages and
     * their arrival times.
     */
    public long trace() {
        return trace;
    }

    /** Returns the number of message batches (frames) that were lost for any reason. */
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

    Network bind(SimProcess process, World.Binding binding, boolean isHost) {
        calls.forgetEndedCallers();
        if (binding.dialect() != Dialect.NATIVE) {
            throw new IllegalArgumentException(
                    "dialect: " + binding.dialect() + " cannot be simulated, only NATIVE can");
        }
        // Fail the calls that still wait for an earlier process at this address. A real host also resets such stale
        // connections when it comes back after a power cut.
        calls.breakAll((from, to) -> to.equals(process.host().address()));
        SimulatedNetworkEndpoint endpoint = new SimulatedNetworkEndpoint(this, process, binding, isHost, calls);
        endpoints.put(process.host().address(), endpoint);
        return endpoint.root();
    }

    Caller caller(SimProcess process, String clusterKind) {
        return calls.caller(process, 0, clusterKind, 0);
    }

    /**
     * Sends a frame (a batch of Raft messages). Depending on the network conditions, the frame may be lost, duplicated,
     * or followed by a replay of an older frame.
     */
    void transmit(SimulatedNetworkEndpoint.Frame frame, String from, String to) {
        SimulatedNetworkEndpoint sender = frame.from();
        Link link = link(from, to);
        if (happens(conditions.lost)) {
            sender.lose(frame.to());
            return;
        }
        long now = events.nowNanos();
        events.after(delay(link), () -> {
            if (wasReset(link, now)) {
                sender.lose(frame.to());
            } else {
                sender.arrive(frame, to);
            }
        });
        if (happens(conditions.doubled)) {
            events.after(delay(link), () -> sender.arrive(frame, to));
        }
        ArrayDeque<SimulatedNetworkEndpoint.Frame> before = link.sent;
        if (before.isEmpty()) {
            used.add(link);
        }
        if (!before.isEmpty() && happens(conditions.replayed)) {
            List<SimulatedNetworkEndpoint.Frame> choice = List.copyOf(before);
            SimulatedNetworkEndpoint.Frame old = choice.get(random.nextInt(choice.size()));
            events.after(delay(), () -> sender.arrive(old, to));
        }
        before.addLast(frame);
        if (before.size() > REMEMBERED_FRAMES) {
            before.removeFirst();
        }
    }

    /**
     * Counts a lost batch of messages, and decides at random whether the sender is told about the loss. As on a real
     * network, some losses go unnoticed.
     */
    boolean onLost() {
        lostFrames++;
        return random.nextInt(3) == 0;
    }

    /** Returns a damaged version of a message: either truncated, or with one byte changed. */
    byte[] damaged(byte[] bytes) {
        if (random.nextBoolean()) {
            return Arrays.copyOf(bytes, random.nextInt(bytes.length));
        }
        byte[] garbage = bytes.clone();
        garbage[random.nextInt(garbage.length)] = (byte) random.nextInt(256);
        return garbage;
    }

    EventQueue events() {
        return events;
    }

    @Nullable
    SimulatedNetworkEndpoint listening(String address) {
        SimulatedNetworkEndpoint endpoint = endpoints.get(address);
        return endpoint == null || !endpoint.isOpen() ? null : endpoint;
    }

    boolean isCut(String from, String to) {
        return link(from, to).cut;
    }

    private long delay(Link link) {
        return link.slowNanos == 0 ? delay() : delay() + random.nextLong(link.slowNanos);
    }

    long delay() {
        long nanos = conditions.minDelayNanos + random.nextLong(Math.max(1, conditions.maxDelayNanos));
        return happens(conditions.slow) ? nanos + random.nextLong(conditions.slowNanos) : nanos;
    }

    boolean happens(int partsOfAThousand) {
        return partsOfAThousand > 0 && random.nextInt(1000) < partsOfAThousand;
    }

    void note(long value) {
        trace = (trace ^ value) * 0x100000001b3L;
    }

    /**
     * Adapts this network to the {@code SimulatedNetworkLinks} interface, through which simulated RPCs resolve
     * addresses and experience network faults.
     */
    private final class CallWires implements SimulatedNetworkLinks {
        @Override
        public String resolve(String name) {
            return staleNames.getOrDefault(name, name);
        }

        @Override
        public @Nullable Port listening(String address) {
            SimulatedNetworkEndpoint endpoint = SimulatedNetwork.this.listening(address);
            return endpoint == null ? null : endpoint.port();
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

    /**
     * Discards the old messages to an address, which the network keeps in order to replay them as a fault. Call this
     * before a new cluster is bootstrapped at that address, because it would mistake those messages for its own.
     */
    public void forgetFramesTo(String address) {
        used.stream().filter(link -> link.to.equals(address)).forEach(link -> link.sent.clear());
    }
}
