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
 * Detects a leader that cannot commit, because the voters that it reaches answer heartbeats but store no entries, and
 * the other voters are unreachable. Check-quorum keeps such a leader in office, although one of its followers might
 * reach a working majority. Confined to the loop.
 */
public final class CommitStallDetector {
    private final long id;
    private final long electionTicks;
    private final RawNode core;
    private final NodeState nodeState;
    private final StoredLog log;

    /** The log index whose commit the leader is waiting for. */
    private long awaitedIndex;

    /** The number of ticks for which no voter has come closer to {@code awaitedIndex}. */
    private long waitedTicks;

    /**
     * The sum of the other voters' match indexes, each capped at {@code awaitedIndex}. A change shows that some voter
     * makes progress.
     */
    private long storedSum;

    /** The voters that have answered since commits have been stalled for two election timeouts. */
    private final Set<Long> activeVoters = new TreeSet<>();

    /**
     * The voters to which a snapshot transfer failed during the current stall. Further transfers to them do not count
     * as progress.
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
     * Tests whether the leader can still commit, by proposing an empty entry unless an entry is already uncommitted. A
     * leader with a full disk accepts no proposals, so it would not notice a stall otherwise.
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
            // A voter is catching up and would have to start over with a new leader, so keep waiting.
            storedSum = sum;
            waitedTicks = electionTicks;
        }
        if (!missesVoter) {
            // Every voter has answered. Collect the answers anew, since a voter may fall silent later in this stall.
            waitedTicks = Math.min(waitedTicks, 2 * electionTicks);
        }
        stuck = waitedTicks > Health.HANG_TIMEOUTS * electionTicks;
    }

    /** Tells whether commits have stalled while no voter is catching up and at least one voter is unreachable. */
    public boolean isStuck() {
        return stuck;
    }

    /** Returns why this leader should offer leadership to another voter, or null if it need not. */
    @Nullable
    public String fault() {
        return stuck && hasSuccessor ? "too few of the voters that it reaches store its entries" : null;
    }
}
