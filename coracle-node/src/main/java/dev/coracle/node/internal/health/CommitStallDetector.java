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
 * Notices a leader that keeps its quorum only through voters that answer heartbeats and store nothing, while it does not reach
 * others. Check-quorum leaves it in office, though one of its followers may reach a majority that stores. The loop's.
 */
public final class CommitStallDetector {
    private final long id;
    private final long electionTicks;
    private final RawNode core;
    private final NodeState nodeState;
    private final StoredLog log;

    /** The index whose commit is awaited, and for how long no voter has come closer to it. */
    private long awaitedIndex;

    private long waitedTicks;

    /** The sum of what the voters have stored up to the awaited index. */
    private long storedSum;

    /** The voters that have answered since the wait became suspicious. */
    private final Set<Long> activeVoters = new TreeSet<>();

    /** The voters to which a snapshot failed during this wait. Further attempts do not count as progress. */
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

    /** Appends an empty entry unless one is awaited. A leader with a full disk takes no proposals that would test its quorum. */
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
            // A voter is catching up, and would have to begin again with another leader.
            storedSum = sum;
            waitedTicks = electionTicks;
        }
        if (!missesVoter) {
            // All have answered. Listen again, since one may fall silent later in this wait.
            waitedTicks = Math.min(waitedTicks, 2 * electionTicks);
        }
        stuck = waitedTicks > Health.HANG_TIMEOUTS * electionTicks;
    }

    /** Tells whether commits have stopped, nobody catches up, and a voter is out of reach. */
    public boolean isStuck() {
        return stuck;
    }

    /** Why another voter should try to lead, or null. */
    @Nullable
    public String fault() {
        return stuck && hasSuccessor ? "too few of the voters that it reaches store its entries" : null;
    }
}
