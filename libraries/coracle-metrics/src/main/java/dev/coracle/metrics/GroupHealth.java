package dev.coracle.metrics;

import dev.coracle.GroupStatus;
import dev.coracle.PlacementStatus;
import dev.coracle.node.text.Reason;
import dev.coracle.node.text.Warnings;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Assesses the health of one hosted group from the status of its replicas. */
final class GroupHealth {
    /** The state of one replica, as the status page shows it. */
    enum Replica {
        LEADER,
        FOLLOWER,
        BEHIND,
        ARRIVING,
        STOPPED,
        SILENT
    }

    final String name;
    final PlacementStatus.@Nullable Move move;

    /** The state of each replica, by host ID. */
    final Map<Long, Replica> replicas = new TreeMap<>();

    /**
     * The group's status as reported by its leader, or by its most up-to-date replica if there is no leader. Null if no
     * replica has responded.
     */
    final @Nullable GroupStatus best;

    private final Map<Long, GroupStatus> answers;
    private final List<Long> voters;
    private final int wanted;
    private final boolean isPlaced;

    /**
     * Assesses the health of one group.
     *
     * @param answers the replicas' statuses, by host ID
     * @param answering the IDs of the hosts that responded, including those without a replica
     * @param placed the hosts to which the group is assigned, or null if that information was not available in time
     */
    GroupHealth(
            String name,
            Map<Long, GroupStatus> answers,
            Set<Long> answering,
            PlacementStatus.@Nullable Group placed,
            PlacementStatus.@Nullable Move move) {
        this.name = name;
        this.answers = answers;
        this.move = move;
        isPlaced = placed != null;
        wanted = placed == null ? 0 : placed.replicas();
        best = answers.entrySet().stream()
                .max(Comparator.comparing((Map.Entry<Long, GroupStatus> answer) ->
                                answer.getValue().leader() != 0)
                        .thenComparingLong(answer -> answer.getValue().term())
                        .thenComparing(answer -> answer.getValue().leader() == answer.getKey())
                        .thenComparingLong(answer -> answer.getValue().applied()))
                .map(Map.Entry::getValue)
                .orElse(null);
        voters = best == null ? List.of() : best.voters();
        Stream.of(voters, answers.keySet(), placed == null ? List.<Long>of() : placed.hosts())
                .flatMap(Collection::stream)
                .forEach(host -> replicas.put(host, answering.contains(host) ? stateOn(host) : Replica.SILENT));
    }

    private Replica stateOn(long host) {
        GroupStatus status = answers.get(host);
        if (status != null && status.state() == GroupStatus.State.STOPPED) {
            return Replica.STOPPED;
        }
        if (!voters.contains(host) && move != null && move.to() == host) {
            return Replica.ARRIVING;
        }
        if (status != null && host == leader()) {
            return Replica.LEADER;
        }
        return status != null
                        && voters.contains(host)
                        && status.leader() != 0
                        && status.unreadyReason().isEmpty()
                        && !stalls(status)
                ? Replica.FOLLOWER
                : Replica.BEHIND;
    }

    private long leader() {
        return best == null ? 0 : best.leader();
    }

    private static boolean stalls(GroupStatus status) {
        return Warnings.from(status.warnings()).has(Reason.HANGS, Reason.DISK_HANGS, Reason.DISK_FULL);
    }

    /**
     * Returns whether the group has been created. A group in a host's configuration is created only once enough hosts
     * have registered its type.
     */
    boolean exists() {
        return isPlaced || answers.isEmpty() || answers.values().stream().anyMatch(status -> status.clusterId() != 0);
    }

    /** Returns how many more host failures the group can tolerate. */
    int spare() {
        int spare = countVoters(Replica.LEADER, Replica.FOLLOWER) - majority();
        // If the leader reports that fewer failures can be tolerated, use its number, because the leader also accounts
        // for joint configurations and slow voters.
        return Math.max(
                0, best == null || best.toleratedFailures() < 0 ? spare : Math.min(spare, best.toleratedFailures()));
    }

    /**
     * Returns whether the group is serving but would lose its majority after one more failure. Groups with one or two
     * voters are excluded, because they are not expected to tolerate a failure.
     */
    boolean isAtRisk() {
        return outage() == null && spare() == 0 && voters.size() > 2;
    }

    private int majority() {
        return voters.size() / 2 + 1;
    }

    private int countVoters(Replica... states) {
        return (int) voters.stream()
                .map(replicas::get)
                .filter(List.of(states)::contains)
                .count();
    }

    private @Nullable String outage() {
        if (best == null) {
            return "No host answers";
        }
        if (answers.values().stream().allMatch(status -> status.state() == GroupStatus.State.STOPPED)) {
            return "Stopped";
        }
        if (!voters.isEmpty() && countVoters(Replica.LEADER, Replica.FOLLOWER, Replica.BEHIND) < majority()) {
            return "No majority";
        }
        if (replicas.get(leader()) != Replica.LEADER) {
            return replicas.get(leader()) == Replica.SILENT ? "Its leader does not answer" : "No leader";
        }
        return stalls(Objects.requireNonNull(answers.get(leader()))) ? "Its leader is failing" : null;
    }

    /**
     * Returns the group's condition for the status page.
     *
     * @param alone whether the cluster has only one host, in which case missing replicas are not a problem
     */
    ClusterHealth.Condition condition(boolean alone) {
        if (!exists()) {
            return new ClusterHealth.Condition(StatusSeverity.WARNING, "Not created yet", false);
        }
        String outage = outage();
        if (outage != null) {
            return new ClusterHealth.Condition(StatusSeverity.CRITICAL, outage, false);
        }
        String weakness = weakness(alone);
        return weakness == null
                ? new ClusterHealth.Condition(StatusSeverity.OK, "Healthy", true)
                : new ClusterHealth.Condition(StatusSeverity.WARNING, weakness, true);
    }

    private @Nullable String weakness(boolean alone) {
        if (isAtRisk()) {
            return "No spare voter";
        }
        if (voters.size() < wanted && !alone) {
            return voters.size() + " of " + wanted + " replicas";
        }
        if (spare() < voters.size() - majority() || countVoters(Replica.LEADER, Replica.FOLLOWER) < voters.size()) {
            return "Degraded";
        }
        return notes().isEmpty() ? null : "Needs attention";
    }

    /**
     * Returns the distinct problems and warnings of the group's replicas. While a replica is being moved, the warnings of its
     * old and new hosts are expected, and are therefore omitted.
     */
    List<String> notes() {
        Map<String, List<String>> hostsByText = new LinkedHashMap<>();
        answers.forEach((host, status) -> {
            String text = status.problem()
                    .orElse(
                            status.warnings().isEmpty()
                                    ? status.unreadyReason()
                                    : String.join(". ", status.warnings()));
            boolean inTransit = move != null && !voters.contains(host) && status.state() != GroupStatus.State.STOPPED;
            // If a replica's only warning is that it awaits promotion to voter, assume that it is being moved to this
            // host, and hide the warning. The list of running moves cannot confirm this, because a short move may never
            // appear in that list.
            boolean arrives = wanted > 0
                    && status.warnings().size() == 1
                    && status.problem().isEmpty()
                    && Warnings.from(status.warnings()).has(Reason.AWAITS_VOTE);
            if (!text.isEmpty() && !inTransit && !arrives) {
                // A host that is still loading the list of groups may take an existing group for a new one.
                boolean starts = status.state() == GroupStatus.State.STARTING && status.clusterId() == 0 && exists();
                hostsByText
                        .computeIfAbsent(starts ? "starting" : ClusterHealth.namingHost(text), key -> new ArrayList<>())
                        .add(host.toString());
            }
        });
        return hostsByText.entrySet().stream()
                .map(note -> (note.getValue().size() == 1 ? "host " : "hosts ") + String.join(", ", note.getValue())
                        + ": " + note.getKey())
                .toList();
    }
}
