package dev.coracle.node.internal.health;

import dev.coracle.node.StorageObserver;
import dev.coracle.node.internal.base.NodeSettings;
import dev.coracle.node.internal.base.NodeState;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.Message;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Tracks which members respond to this leader and store its entries. The results are used only for monitoring. Time
 * without a response is counted in ticks, so that a pause of the leader's own process does not make its peers look
 * unresponsive. Used only by the node's event loop.
 */
public final class PeerMonitor {
    private static final int SILENCE_TIMEOUTS = 2;

    private static final class Peer {
        long silentTicks;

        /** The highest index that the peer has acknowledged in this term. */
        long storedIndex;

        /**
         * A recent commit index that the peer has yet to store. The leader times how long the peer takes to reach this
         * index, to detect a lagging peer. When the peer reaches it, the field is set to the current commit index.
         */
        long awaitedIndex;

        /**
         * The number of ticks that this leader has been waiting for the peer to store the entries up to
         * {@code awaitedIndex}.
         */
        long awaitedTicks;

        /**
         * Whether the peer took too long to store committed entries in the last measurement. It counts as failed in
         * {@code toleratedFailures} until it is fast enough in a later measurement.
         */
        boolean late;

        /**
         * The last index of the append whose round-trip time is being measured, or 0 if no measurement is running.
         * {@code sentNanos} is the time at which that append was sent.
         */
        long timedIndex;

        long sentNanos;
    }

    private final long id;
    private final long electionTicks;
    private final StorageObserver observer;
    private final NodeState nodeState;

    /** The other members by id. The map is empty unless this node is the leader. */
    private final Map<Long, Peer> peers = new TreeMap<>(Long::compareUnsigned);

    private long term;
    private ConfState configuration = ConfState.EMPTY;

    public PeerMonitor(NodeSettings settings, NodeState nodeState) {
        this.id = settings.id;
        this.electionTicks = settings.electionTicks;
        this.observer = settings.storageObserver;
        this.nodeState = nodeState;
    }

    /**
     * Updates the tracked peers after a change of leadership or membership. Called at the end of each iteration of the
     * event loop.
     */
    public void update() {
        if (term != nodeState.leadingTerm()) {
            term = nodeState.leadingTerm();
            peers.clear();
            configuration = ConfState.EMPTY;
        }
        if (term != 0 && !configuration.equals(nodeState.configuration())) {
            configuration = nodeState.configuration();
            peers.keySet().removeIf(peer -> !configuration.contains(peer));
            for (List<Long> members :
                    List.of(configuration.voters(), configuration.votersOutgoing(), configuration.learners())) {
                members.forEach(member -> peers.putIfAbsent(member, new Peer()));
            }
            peers.remove(id);
        }
    }

    public void tick() {
        peers.forEach((peerId, peer) -> {
            if (++peer.silentTicks == SILENCE_TIMEOUTS * electionTicks) {
                observer.onPeerSilent(peerId, true);
            }
            if (peer.storedIndex >= peer.awaitedIndex) {
                peer.late = isOverdue(peer);
                peer.awaitedIndex = nodeState.leaderCommit();
                peer.awaitedTicks = 0;
            } else {
                peer.awaitedTicks++;
            }
        });
    }

    public void sent(Message message, long nowNanos) {
        if (message instanceof Message.Append append && !append.entries().isEmpty()) {
            Peer peer = peers.get(append.to());
            if (peer != null && peer.timedIndex == 0) {
                peer.timedIndex = append.index() + append.entries().size();
                peer.sentNanos = nowNanos;
            }
        }
    }

    public void received(Message message, long nowNanos) {
        // Only replies count: a peer that cannot hear this leader still sends requests for votes.
        boolean isReply = message instanceof Message.AppendReply || message instanceof Message.HeartbeatReply;
        Peer peer = isReply && message.term() == term ? peers.get(message.from()) : null;
        if (peer == null) {
            return;
        }
        if (isSilent(peer)) {
            // The peer was unreachable. Stop timing the append that was sent to it, so that the outage is not reported
            // as a round-trip time.
            peer.timedIndex = 0;
            observer.onPeerSilent(message.from(), false);
        }
        peer.silentTicks = 0;
        if (message instanceof Message.AppendReply reply && !reply.reject()) {
            peer.storedIndex = Math.max(peer.storedIndex, reply.index());
            if (peer.timedIndex != 0 && reply.index() >= peer.timedIndex) {
                peer.timedIndex = 0;
                observer.onReplicated(reply.from(), nowNanos - peer.sentNanos);
            }
        }
    }

    /** Returns the IDs of the members that have not responded for two election timeouts, in ascending order. */
    public List<Long> silentPeers() {
        return peers.entrySet().stream()
                .filter(peer -> isSilent(peer.getValue()))
                .map(Map.Entry::getKey)
                .toList();
    }

    /** Returns how many more voters may fail before commits stop, or -1 if this node is not the leader. */
    public int toleratedFailures() {
        if (term == 0) {
            return -1;
        }
        int spare = spare(configuration.voters());
        return configuration.isJoint() ? Math.min(spare, spare(configuration.votersOutgoing())) : spare;
    }

    private int spare(List<Long> voters) {
        return Math.max(0, (int) voters.stream().filter(this::keepsUp).count() - (voters.size() / 2 + 1));
    }

    private boolean keepsUp(long voter) {
        Peer peer = peers.get(voter);
        return peer == null ? voter == id : peer.storedIndex > 0 && !isSilent(peer) && !peer.late && !isOverdue(peer);
    }

    private boolean isSilent(Peer peer) {
        return peer.silentTicks >= SILENCE_TIMEOUTS * electionTicks;
    }

    private boolean isOverdue(Peer peer) {
        return peer.awaitedTicks > NodeHealthMonitor.HANG_TIMEOUTS * electionTicks;
    }
}
