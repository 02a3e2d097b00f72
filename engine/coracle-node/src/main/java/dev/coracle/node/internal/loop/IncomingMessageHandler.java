package dev.coracle.node.internal.loop;

import dev.coracle.node.internal.base.NodeLogging;
import dev.coracle.node.internal.base.NodeSettings;
import dev.coracle.node.internal.base.NodeState;
import dev.coracle.node.internal.health.NodeReadinessCheck;
import dev.coracle.node.internal.health.PeerMonitor;
import dev.coracle.node.internal.leadership.ElectionPolicy;
import dev.coracle.node.internal.leadership.FastFailover;
import dev.coracle.node.internal.message.IncomingMessageQueue;
import dev.coracle.node.internal.message.RaftMessageSender;
import dev.coracle.node.internal.read.LeaderLeaseOptOutFlag;
import dev.coracle.node.internal.read.LeaderLeaseVoteGuard;
import dev.coracle.node.internal.read.LinearizableReads;
import dev.coracle.node.internal.read.ReadQuorumSelector;
import dev.coracle.node.internal.snapshot.SnapshotCleanup;
import dev.coracle.node.internal.storage.CommittedEntryQueue;
import dev.coracle.node.internal.storage.LogReadMemoryTracker;
import dev.coracle.node.internal.storage.OutstandingWrites;
import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryType;
import dev.coracle.raft.Message;
import dev.coracle.raft.RawNode;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Passes received messages from the inbox to the Raft core, except those that the node drops or answers itself. Used
 * only by the node's event loop.
 */
final class IncomingMessageHandler {
    /** The maximum number of messages handled in one iteration of the event loop. */
    private static final int TURN_LIMIT = 1024;

    private static final Logger LOGGER = LoggerFactory.getLogger(NodeLogging.NAME);

    private final long id;
    private final RawNode core;
    private final IncomingMessageQueue inbox;
    private final RaftMessageSender outbox;
    private final NodeState nodeState;
    private final OutstandingWrites writes;
    private final CommittedEntryQueue committed;
    private final LogReadMemoryTracker readMemory;
    private final SnapshotCleanup cleanup;
    private final LinearizableReads reads;
    private final LeaderLeaseVoteGuard voteGuard;
    private final ElectionPolicy electionPolicy;
    private final FastFailover failover;
    private final PeerMonitor peers;
    private final NodeReadinessCheck readiness;
    private final ReadQuorumSelector readQuorum;
    private final boolean supportsConfChangeV2;

    /** The replies to the ReadIndex requests of this iteration that needed no heartbeats. */
    private final List<Message> readReplies = new ArrayList<>();

    IncomingMessageHandler(
            NodeSettings settings,
            RawNode core,
            IncomingMessageQueue inbox,
            RaftMessageSender outbox,
            NodeState nodeState,
            OutstandingWrites writes,
            CommittedEntryQueue committed,
            LogReadMemoryTracker readMemory,
            SnapshotCleanup cleanup,
            LinearizableReads reads,
            LeaderLeaseVoteGuard voteGuard,
            ElectionPolicy electionPolicy,
            FastFailover failover,
            PeerMonitor peers,
            NodeReadinessCheck readiness,
            ReadQuorumSelector readQuorum,
            boolean supportsConfChangeV2) {
        this.id = settings.id;
        this.core = core;
        this.inbox = inbox;
        this.outbox = outbox;
        this.nodeState = nodeState;
        this.writes = writes;
        this.committed = committed;
        this.readMemory = readMemory;
        this.cleanup = cleanup;
        this.reads = reads;
        this.voteGuard = voteGuard;
        this.electionPolicy = electionPolicy;
        this.failover = failover;
        this.peers = peers;
        this.readiness = readiness;
        this.readQuorum = readQuorum;
        this.supportsConfChangeV2 = supportsConfChangeV2;
    }

    /** Handles the queued messages, and returns their number. */
    int take(long nowNanos) {
        int count = 0;
        boolean leaderHeard = false;
        for (int i = 0; i < TURN_LIMIT; i++) {
            Message message = nextMessage();
            if (message == null) {
                break;
            }
            count++;
            peers.received(message, nowNanos);
            readMemory.received(message);
            readQuorum.received(message);
            // While too many disk writes are unfinished, drop appends. Waiting for the disk would also block the
            // heartbeats that arrive after them. Dropping is safe, because the leader sends the entries again.
            boolean diskBusy = message instanceof Message.Append && !writes.hasRoomForEntries();
            if (!diskBusy
                    && !committed.wouldBeOvertakenBy(message)
                    && !proposesUnsupportedChange(message)
                    && !maybeAnswerRead(message)
                    && !electionPolicy.declines(message)
                    && !failover.ignores(message)
                    && !voteGuard.forbidsVote(message)) {
                core.step(electionPolicy.incoming(LeaderLeaseOptOutFlag.removeFrom(message)));
                failover.received(message);
                if (voteGuard.maybeRenew(message)) {
                    leaderHeard = true;
                    readiness.heard(message);
                    if (message instanceof Message.Append append) {
                        nodeState.onLeaderCommit(append.commit());
                    }
                }
            }
        }
        if (leaderHeard) {
            voteGuard.discardElapsedTicks();
            failover.leaderHeard(nowNanos);
            electionPolicy.leaderHeard();
        }
        return count;
    }

    private @Nullable Message nextMessage() {
        Message snapshot = cleanup.nextMessage(inbox);
        return snapshot == null ? inbox.poll() : snapshot;
    }

    /** Queues the reply to a follower's ReadIndex request if it needs no heartbeats, and returns whether it did. */
    private boolean maybeAnswerRead(Message message) {
        Message.ReadIndexReply reply = reads.answerWithoutHeartbeats(message);
        if (reply == null) {
            return false;
        }
        readReplies.add(reply);
        return true;
    }

    /**
     * Sends the queued replies to ReadIndex requests. Call this after sending the Raft core's messages, so that a
     * follower learns the commit index with its read index, and need not wait for a delayed commit update.
     */
    void sendReadReplies(long nowNanos) {
        for (int i = 0; i < readReplies.size(); i++) {
            outbox.send(readReplies.get(i), nowNanos);
        }
        readReplies.clear();
    }

    /**
     * Tells whether a message is a proposal with a {@code ConfChangeV2}, in a cluster where some members may ignore
     * that format. The node drops such a proposal from a peer, just as it refuses one from a local caller.
     */
    private boolean proposesUnsupportedChange(Message message) {
        if (supportsConfChangeV2 || !(message instanceof Message.Propose)) {
            return false;
        }
        for (Entry entry : message.entries()) {
            if (entry.type() == EntryType.CONF_CHANGE_V2) {
                LOGGER.warn(
                        "node {} drops a proposal of node {}: members of this cluster may ignore its form",
                        id,
                        Long.toUnsignedString(message.from()));
                return true;
            }
        }
        return false;
    }
}
