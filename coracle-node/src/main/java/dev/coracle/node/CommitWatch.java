package dev.coracle.node;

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
final class CommitWatch {
    private final long id;
    private final long electionTicks;
    private final RawNode raw;
    private final Standing standing;
    private final StoredLog log;

    /** The index whose commit is awaited, and for how long no voter has come closer to it. */
    private long awaited;

    private long waitedTicks;

    /** The sum of what the voters have stored up to the awaited index. */
    private long stored;

    /** The voters that have answered since the wait became suspicious. */
    private final Set<Long> heard = new TreeSet<>();

    /** The voters to which a snapshot failed during this wait. Further attempts do not count as progress. */
    private final Set<Long> failedReceivers = new TreeSet<>();

    private boolean stuck;
    private boolean hasSuccessor;

    CommitWatch(NodeConfig config, RawNode raw, Standing standing, StoredLog log) {
        this.id = config.id;
        this.electionTicks = config.electionTicks;
        this.raw = raw;
        this.standing = standing;
        this.log = log;
    }

    void tick() {
        stuck = false;
        if (!standing.leads() || raw.committed() >= awaited) {
            awaited = standing.leads() ? log.lastIndex() : 0;
            waitedTicks = 0;
            failedReceivers.clear();
        } else if (++waitedTicks > electionTicks) {
            examineVoters();
        }
        if (waitedTicks <= 2 * electionTicks) {
            heard.clear();
        }
    }

    /** Appends an empty entry unless one is awaited. A leader with a full disk takes no proposals that would test its quorum. */
    void probe() {
        if (raw.leader() == id && raw.committed() >= log.lastIndex()) {
            raw.propose(List.of(new Entry(0, 0, EntryType.NORMAL, null)));
        }
    }

    void snapshotFailed(long receiver) {
        failedReceivers.add(receiver);
    }

    private void examineVoters() {
        long sum = 0;
        boolean sendsSnapshot = false;
        boolean missesVoter = false;
        hasSuccessor = false;
        for (Status.PeerProgress peer : raw.status().progress()) {
            if (peer.id() == id || peer.learner()) {
                continue;
            }
            if (peer.recentlyActive()) {
                heard.add(peer.id());
            }
            sum += Math.min(peer.match(), awaited);
            sendsSnapshot |=
                    peer.pendingSnapshot() > 0 && heard.contains(peer.id()) && !failedReceivers.contains(peer.id());
            hasSuccessor |= peer.match() >= awaited;
            missesVoter |= !heard.contains(peer.id());
        }
        if (sum != stored || sendsSnapshot) {
            // A voter is catching up, and would have to begin again with another leader.
            stored = sum;
            waitedTicks = electionTicks;
        }
        if (!missesVoter) {
            // All have answered. Listen again, since one may fall silent later in this wait.
            waitedTicks = Math.min(waitedTicks, 2 * electionTicks);
        }
        stuck = waitedTicks > Health.HANG_TIMEOUTS * electionTicks;
    }

    /** Tells whether commits have stopped, nobody catches up, and a voter is out of reach. */
    boolean isStuck() {
        return stuck;
    }

    /** Why another voter should try to lead, or null. */
    @Nullable
    String fault() {
        return stuck && hasSuccessor ? "too few of the voters that it reaches store its entries" : null;
    }
}
