package dev.coracle.node.internal.message;

import dev.coracle.node.HeartbeatNotes;
import dev.coracle.node.Transport;
import dev.coracle.node.internal.base.NodeSettings;
import dev.coracle.node.internal.health.PeerMonitor;
import dev.coracle.node.internal.leadership.ElectionPolicy;
import dev.coracle.node.internal.leadership.FastFailover;
import dev.coracle.node.internal.read.LeaderLease;
import dev.coracle.node.internal.read.LeaderLeaseOptOutFlag;
import dev.coracle.node.internal.read.LeaderLeaseVoteGuard;
import dev.coracle.node.internal.storage.OutstandingWrites;
import dev.coracle.raft.Message;
import dev.coracle.raft.RawNode;
import org.jspecify.annotations.Nullable;

/**
 * Passes outgoing Raft messages to the transport, and attaches application data to heartbeats. If the leader will not
 * use a heartbeat to obtain a read lease, the heartbeat also gets a {@code LeaderLeaseOptOutFlag}, which allows the
 * follower to vote before its election timeout has passed. Used only by the node's event loop.
 */
public final class RaftMessageSender {
    private final long group;
    private final long id;
    private final HeartbeatNotes notes;
    private final RawNode core;
    private final Transport transport;
    private final OutstandingWrites writes;
    private final LeaderLease lease;
    private final LeaderLeaseVoteGuard voteGuard;
    private final PeerMonitor peers;
    private final FastFailover failover;
    private final ElectionPolicy electionPolicy;
    private final DelayedCommitUpdates commitUpdates = new DelayedCommitUpdates();
    private final RepeatedAppendFilter repeatedAppends;
    /** Whether a message was queued in the transport since the last flush. */
    private boolean needsFlush;

    public RaftMessageSender(
            NodeSettings settings,
            RawNode core,
            Transport transport,
            OutstandingWrites writes,
            LeaderLease lease,
            LeaderLeaseVoteGuard voteGuard,
            PeerMonitor peers,
            FastFailover failover,
            ElectionPolicy electionPolicy) {
        this.group = settings.group;
        this.id = settings.id;
        this.notes = settings.heartbeatNotes;
        this.core = core;
        this.transport = transport;
        this.writes = writes;
        this.lease = lease;
        this.voteGuard = voteGuard;
        this.peers = peers;
        this.failover = failover;
        this.electionPolicy = electionPolicy;
        this.repeatedAppends = new RepeatedAppendFilter(settings.tickNanos * settings.heartbeatTicks);
    }

    /** Sends a message to a peer, or passes it to the Raft core if it is addressed to this node. */
    public void deliver(Message message, long nowNanos) {
        if (message.to() == id) {
            core.step(message);
        } else {
            send(message, nowNanos);
        }
    }

    /**
     * Queues a message in the transport, which sends it on {@link #flush}. An append without entries is first kept in
     * {@link DelayedCommitUpdates}, since a later append may make it unnecessary.
     */
    public void send(Message message, long nowNanos) {
        if (commitUpdates.maybeDelay(message, nowNanos) || !repeatedAppends.allows(message, nowNanos)) {
            return;
        }
        Message.Append delayed = commitUpdates.take(message.to());
        if (delayed != null && !(message instanceof Message.Append)) {
            transport.send(group, delayed);
        }
        transport.send(group, outgoing(message));
        needsFlush = true;
        peers.sent(message, nowNanos);
        failover.sent(message);
        if (message instanceof Message.Heartbeat) {
            sendNote(message.to(), notes.forFollower(message.to()));
        } else if (message instanceof Message.HeartbeatReply) {
            sendNote(message.to(), notes.forLeader(message.to()));
        }
    }

    private Message outgoing(Message message) {
        if (message instanceof Message.Heartbeat heartbeat && lease.maybeWaive()) {
            return LeaderLeaseOptOutFlag.addTo(heartbeat);
        }
        return electionPolicy.outgoing(
                writes.hasDurableState() ? message : voteGuard.withoutLeaseConfirmation(message));
    }

    /**
     * Passes all delayed commit updates to the transport now, even if they are not due yet. A commit update is an
     * append without entries, which only announces the commit index.
     */
    public void sendCommitUpdates() {
        for (Message.Append next = commitUpdates.takeAny(); next != null; next = commitUpdates.takeAny()) {
            transport.send(group, next);
            needsFlush = true;
        }
    }

    /**
     * Sets whether another append or commit is expected soon. If so, messages that only announce a new commit index are
     * delayed for longer, because the later message will make them unnecessary.
     */
    public void expectMore(boolean expected) {
        commitUpdates.expectMore(expected);
    }

    private void sendNote(long to, byte @Nullable [] note) {
        if (note != null) {
            transport.sendNote(group, to, note);
        }
    }

    /** Makes the transport send the messages that were queued since the last flush, if there are any. */
    public void flush() {
        if (needsFlush) {
            needsFlush = false;
            transport.flush();
        }
    }

    /**
     * Returns the time until the delayed announcements of the commit index must be sent, or {@link Long#MAX_VALUE} if
     * there are none.
     */
    public long restNanos(long nowNanos) {
        return commitUpdates.restNanos(nowNanos);
    }

    public void cancelSnapshots() {
        transport.cancelSnapshots(group);
    }
}
