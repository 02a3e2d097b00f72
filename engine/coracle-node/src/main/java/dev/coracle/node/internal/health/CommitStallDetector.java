package dev.coracle.node.internal.health;

import dev.coracle.node.internal.base.NodeSettings;
import dev.coracle.node.internal.base.NodeState;
import dev.coracle.node.internal.storage.StoredLog;
import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryType;
import dev.coracle.raft.RawNode;
import dev.coracle.raft.Status;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Detects a leader that cannot commit entries although a quorum still responds to its heartbeats. This happens if some
 * voters are unreachable, and others respond but cannot store entries. Raft's quorum check does not make such a leader
 * step down, although another node might be able to reach a working majority. Used only by the node's event loop.
 */
public final class CommitStallDetector {
    private final long id;
    private final long electionTicks;
    private final RawNode core;
    private final NodeState nodeState;
    private final StoredLog log;

    /** The log index whose commit the leader is waiting for. */
    private long awaitedIndex;

    /**
     * The number of ticks that the leader has waited for the entry at {@code awaitedIndex} to commit, without any voter
     * catching up.
     */
    private long waitedTicks;

    /**
     * A measure of replication progress: the sum of the other voters' match indexes, each capped at the index that is
     * waiting to commit. The sum changes while a voter is catching up.
     */
    private long storedSum;

    /**
     * The voters that have responded to this leader while commits are stalled, and so are known to be reachable.
     * Responses during the first two election timeouts of the stall are not counted.
     */
    private final Set<Long> activeVoters = new TreeSet<>();

    /**
     * The voters for which a snapshot transfer has failed during the current commit stall. Sending them another
     * snapshot does not count as catching up.
     */
    private final Set<Long> failedReceivers = new TreeSet<>();

    private boolean stuck;
    private boolean hasSuccessor;

    public CommitStallDetector(NodeSettings settings, RawNode core, NodeState nodeState, StoredLog log) {
        this.id = settings.id;
        this.electionTicks = settings.electionTicks;
        this.core = core;
        this.nodeState = nodeState;
        this.log = log;
    }

    public void tick() {
        stuck = false;
        if (!nodeState.isLeader() || core.committed() >= awaitedIndex) {
            awaitedIndex = nodeState.isLeader() ? log.lastIndex() : 0;
            waitedTicks = 0;
            failedReceivers.clear();
        } else if (++waitedTicks > electionTicks) {
            examineVoters();
        }
        if (waitedTicks <= 2 * electionTicks) {
            activeVoters.clear();
        }
    }

    /**
     * Proposes an empty entry to find out whether this leader can still commit. A leader with a full disk needs this:
     * it refuses callers' proposals, and without an uncommitted entry no stall can be detected. Does nothing if the log
     * already has an uncommitted entry.
     */
    public void probe() {
        if (core.leader() == id && core.committed() >= log.lastIndex()) {
            core.propose(List.of(new Entry(0, 0, EntryType.NORMAL, null)));
        }
    }

    public void snapshotFailed(long receiver) {
        failedReceivers.add(receiver);
    }

    private void examineVoters() {
        long sum = 0;
        boolean sendsSnapshot = false;
        boolean missesVoter = false;
        hasSuccessor = false;
        for (Status.PeerProgress peer : core.status().progress()) {
            if (peer.id() == id || peer.learner()) {
                continue;
            }
            if (peer.recentlyActive()) {
                activeVoters.add(peer.id());
            }
            sum += Math.min(peer.match(), awaitedIndex);
            sendsSnapshot |= peer.pendingSnapshot() > 0
                    && activeVoters.contains(peer.id())
                    && !failedReceivers.contains(peer.id());
            hasSuccessor |= peer.match() >= awaitedIndex;
            missesVoter |= !activeVoters.contains(peer.id());
        }
        if (sum != storedSum || sendsSnapshot) {
            // A voter is catching up, and a change of leader would make it start over. So do not report a stall yet.
            storedSum = sum;
            waitedTicks = electionTicks;
        }
        if (!missesVoter) {
            // All voters have responded, so do not report a stall. Set the timer back to two election timeouts, where
            // tick() clears the set of responding voters. That way, a voter that becomes unreachable later is still
            // detected.
            waitedTicks = Math.min(waitedTicks, 2 * electionTicks);
        }
        stuck = waitedTicks > NodeHealthMonitor.HANG_TIMEOUTS * electionTicks;
    }

    /** Returns true if commits have stalled, at least one voter is unreachable, and no voter is catching up. */
    public boolean isStuck() {
        return stuck;
    }

    /**
     * Returns a description of the commit stall if this leader should transfer leadership because of it, and null
     * otherwise.
     */
    @Nullable
    public String fault() {
        return stuck && hasSuccessor ? "too few reachable voters store its entries" : null;
    }
}
