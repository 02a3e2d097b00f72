package dev.coracle.internal.management.status;

import dev.coracle.GroupStatus;
import dev.coracle.internal.foundation.base.MemberIds;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.function.LongPredicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Determines from the replicas' status reports whether a group can keep working without one of its voters. Voters are
 * identified by member ID, or by host ID in a hosted group.
 */
public final class QuorumAnalysis {
    private final String name;

    /** The reports by ID, for the replicas that responded. */
    private final Map<Long, ReplicaReport> replicas;

    private final List<Long> voters;
    private final int majority;

    /** The highest term of any replica. */
    private final long term;

    /** The report of the leader in {@link #term}, or null if no such leader responded. */
    private final @Nullable ReplicaReport leader;

    /**
     * Creates the analysis for one group.
     *
     * @param name how messages refer to the group
     * @param presumedVoters the voters to assume if no replica reports them
     */
    public QuorumAnalysis(String name, Map<Long, ReplicaReport> replicas, List<Long> presumedVoters) {
        this.name = name;
        this.replicas = replicas;
        term = replicas.values().stream()
                .mapToLong(replica -> replica.status().term())
                .max()
                .orElse(0);
        leader = replicas.entrySet().stream()
                .filter(each -> each.getValue().status().leader() == each.getKey()
                        && each.getValue().status().term() == term)
                .map(Map.Entry::getValue)
                .findFirst()
                .orElse(null);
        voters = leader != null
                ? leader.lastVoters()
                : replicas.values().stream()
                        .filter(replica -> !replica.lastVoters().isEmpty())
                        .max(Comparator.comparingLong(ReplicaReport::commit))
                        .map(ReplicaReport::lastVoters)
                        .orElse(presumedVoters);
        majority = voters.size() / 2 + 1;
    }

    public List<Long> voters() {
        return voters;
    }

    /** Returns whether the group has a leader, and a majority of its voters keeps up with that leader. */
    public boolean hasLiveMajority() {
        return leader != null && count(this::keepsUp) >= majority;
    }

    /**
     * Returns the reason why this group is ignored when deciding whether a member can be restarted safely, or null if
     * the group must be considered. A group is ignored if it is already unavailable, or if it is too small to survive
     * any restart.
     *
     * @param intendedVoters the number of voters once all members that have joined are promoted
     */
    @Nullable
    String exemption(long id, int intendedVoters) {
        // Treat the group as unavailable only if too few voters can store entries, or if all those that can are hung. A
        // pause in commits is not enough: an election or a snapshot transfer ends on its own, and stopping a member
        // would delay it.
        if (count(this::mayStore) < majority || count(voter -> mayStore(voter) && !hangs(voter)) == 0) {
            return name + " cannot commit anyway: " + troubles(0);
        }
        return voters.contains(id) && Math.max(voters.size(), intendedVoters) < 3
                ? name + " has only " + (voters.size() == 1 ? "one voter" : "two voters") + ", and pauses without "
                        + MemberIds.nameOf(id)
                : null;
    }

    /** Returns why the group needs the given member in order to keep committing, or null if it does not. */
    @Nullable
    String restartRefusal(long id) {
        if (!voters.contains(id) || !mayStore(id)) {
            return null;
        }
        // If the member that is to be restarted has a hung state machine, count the other hung replicas toward the
        // majority. They still store log entries, and a restart is the only way to repair any of them.
        boolean enough = hangs(id)
                ? count(voter -> voter != id && (keepsUp(voter) || (mayStore(voter) && hangs(voter)))) >= majority
                : count(voter -> voter != id && keepsUp(voter)) >= majority;
        boolean leaderAgrees = leader == null || leader.status().toleratedFailures() != 0 || !keepsUp(id);
        if (enough && leaderAgrees) {
            return null;
        }
        String troubles = troubles(id);
        return name + " needs " + majority + " of its " + voters.size() + " voters, including " + MemberIds.nameOf(id)
                + ": "
                + (!troubles.isEmpty()
                        ? troubles
                        : voters.size() < 3
                                ? "a new member does not vote yet"
                                : "its leader still waits for another voter");
    }

    /**
     * Describes the permanent damage to this group if the given member's files were lost, or returns null if there
     * would be none. Used instead of the normal restart check for a group that is already unavailable, or too small to
     * survive any restart.
     */
    @Nullable
    String lossRefusal(long id) {
        ReplicaReport own = replicas.get(id);
        long commit = own == null ? ReplicaReport.UNKNOWN : own.commit();
        if (commit == 0 || (commit == ReplicaReport.UNKNOWN && !voters.contains(id))) {
            return null;
        }
        long others = count(voter -> voter != id && holds(voter, 0));
        boolean damaged = commit > 0 && !holds(id, 0);
        if (others == majority - 1 && others > 0 && voters.contains(id) && !damaged) {
            return name + " would lose its majority permanently: only " + others
                    + " of its other voters would have its log";
        }
        return replicas.keySet().stream().anyMatch(other -> other != id && holds(other, commit))
                ? null
                : name + " may have its last copy on " + MemberIds.nameOf(id);
    }

    private boolean holds(long id, long index) {
        ReplicaReport replica = replicas.get(id);
        return replica != null && replica.commit() > 0 && replica.lastIndex() >= index;
    }

    private long count(LongPredicate condition) {
        return voters.stream().filter(condition::test).count();
    }

    /**
     * Returns whether a voter may be able to store log entries, now or soon. For a voter that sent no status report,
     * the result is true if some replica knows a leader and the leader does not report the voter as unresponsive.
     */
    private boolean mayStore(long id) {
        ReplicaReport replica = replicas.get(id);
        return replica == null
                ? !isSilentToLeader(id)
                        && replicas.values().stream()
                                .anyMatch(other -> other.status().leader() != 0)
                : replica.status().state() != GroupStatus.State.STOPPED
                        && !WarningClassifier.storesNothing(replica.status().warnings());
    }

    private boolean isSilentToLeader(long id) {
        return leader != null && leader.silentHosts().contains(id);
    }

    private boolean hangs(long id) {
        ReplicaReport replica = replicas.get(id);
        return replica != null && WarningClassifier.hangs(replica.status().warnings());
    }

    private boolean keepsUp(long id) {
        return trouble(id) == null;
    }

    /**
     * Returns a phrase that says why a voter is unreliable, such as "has a full disk", or null if the voter is healthy.
     */
    private @Nullable String trouble(long id) {
        ReplicaReport replica = replicas.get(id);
        if (replica == null) {
            return "does not answer";
        }
        GroupStatus status = replica.status();
        if (status.state() != GroupStatus.State.RUNNING) {
            return status.state() == GroupStatus.State.STOPPED ? "has stopped its replica" : "is starting its replica";
        }
        if (!status.unreadyReason().isEmpty()) {
            return "is not ready (" + status.unreadyReason() + ")";
        }
        if (WarningClassifier.storesNothing(status.warnings())) {
            return "has a full disk";
        }
        if (status.leader() == 0 || status.term() != term || !status.voters().contains(id)) {
            return "follows no current leader";
        }
        return isSilentToLeader(id) ? "cannot reach the leader" : null;
    }

    private String troubles(long except) {
        return voters.stream()
                .filter(voter -> voter != except && !keepsUp(voter))
                .map(voter -> MemberIds.nameOf(voter) + " " + trouble(voter))
                .collect(Collectors.joining("; "));
    }
}
