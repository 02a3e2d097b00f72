package dev.coracle.commands;

import dev.coracle.GroupStatus;
import dev.coracle.HostClient;
import dev.coracle.HostStatus;
import dev.coracle.Member;
import dev.coracle.PlacementStatus;
import dev.coracle.node.text.TerminalText;
import dev.coracle.node.text.Warnings;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The status of the groups, collected from all hosts and merged. All hosts must be asked, because each one sees only
 * its own replicas.
 */
final class MergedGroupStatus {
    static final String INCOMPLETE =
            "groups that run only on unreachable hosts are left out, since the placement is unknown: ";

    /** The status of a group as one host reports it. */
    record Replica(Member host, GroupStatus status) {
        boolean leads() {
            return status.leader() == host.id();
        }

        boolean votes() {
            return status.voters().contains(host.id());
        }

        String says(String text) {
            return ClusterStatusFormatter.hostName(host.id()) + ": " + text;
        }

        /**
         * Returns whether this replica should be running but is not. On a host that is a learner, the state STARTING
         * does not count as missing. Such a host reports STARTING even for groups of which it has no replica.
         */
        boolean isMissing() {
            return status.state() == GroupStatus.State.STOPPED
                    || (status.state() == GroupStatus.State.STARTING && host.role() != Member.Role.LEARNER);
        }
    }

    private final List<Member> hosts;
    private final Map<Member, HostStatus> answers = new LinkedHashMap<>();
    private final List<String> silences = new ArrayList<>();
    private final Map<String, List<Replica>> replicas = new TreeMap<>();

    /**
     * The groups and their assigned hosts according to the cluster's placement status, or an empty list if that status
     * could not be fetched.
     */
    private List<PlacementStatus.Group> placed = List.of();

    MergedGroupStatus(List<Member> hosts) {
        this.hosts = hosts;
    }

    /**
     * Queries all hosts concurrently and returns the combined result.
     *
     * @param name the group or shard set to include, or null for all groups
     */
    static MergedGroupStatus ask(HostClient client, @Nullable String name) {
        return ask(client, name, client.placement());
    }

    /**
     * Queries all hosts concurrently for the status of their groups, and returns the combined result. The complete list
     * of groups comes from the given {@code placement} future. If that future fails, the result covers only the groups
     * on the hosts that respond.
     */
    static MergedGroupStatus ask(
            HostClient client, @Nullable String name, CompletableFuture<PlacementStatus> placement) {
        MergedGroupStatus survey = new MergedGroupStatus(ClusterConnectionOptions.await(client.members()));
        Map<Member, CompletableFuture<HostStatus>> calls = new LinkedHashMap<>();
        survey.hosts.forEach(host -> calls.put(host, client.status(host)));
        calls.forEach((host, call) -> {
            try {
                survey.add(host, ClusterConnectionOptions.await(call));
            } catch (CommandFailedException e) {
                survey.silences.add(
                        ClusterStatusFormatter.hostName(host.id()) + " reports no status: " + e.getMessage());
            }
        });
        if (survey.answers.isEmpty()) {
            throw new CommandFailedException(TerminalText.escape(String.join("; ", survey.silences)));
        }
        Set<String> all = new TreeSet<>(survey.replicas.keySet());
        try {
            survey.placed = ClusterConnectionOptions.await(placement).groups();
        } catch (CommandFailedException e) {
            survey.silences.add(INCOMPLETE + e.getMessage());
        }
        survey.placed.forEach(group -> all.add(group.name()));
        List<String> chosen = name == null ? List.copyOf(all) : GroupFilterOption.matching(all, List.of(name));
        survey.replicas.keySet().retainAll(chosen);
        List<String> unheard = chosen.stream()
                .filter(group -> !survey.replicas.containsKey(group))
                .toList();
        if (!unheard.isEmpty()) {
            survey.silences.add(
                    "groups of which no replica answers: " + String.join(", ", unheard) + "; see `cluster placement`");
        }
        return survey;
    }

    void add(Member host, HostStatus status) {
        answers.put(host, status);
        for (GroupStatus group : status.groups()) {
            replicas.computeIfAbsent(group.name(), absent -> new ArrayList<>()).add(new Replica(host, group));
        }
    }

    List<Member> hosts() {
        return hosts;
    }

    /** Returns the status that a host reported, or null if it reported none. */
    @Nullable
    HostStatus answer(Member host) {
        return answers.get(host);
    }

    List<Replica> replicas(String name) {
        return replicas.getOrDefault(name, List.of());
    }

    /**
     * Returns the host IDs of each group's voters, by group name. If no replica of a group has reported its voters, all
     * hosts to which the group is assigned are assumed to be voters.
     */
    Map<String, List<Long>> voters() {
        Map<String, List<Long>> voters = new TreeMap<>();
        placed.forEach(group -> voters.put(group.name(), group.hosts()));
        groups().stream()
                .filter(group -> !group.voters().isEmpty())
                .forEach(group -> voters.put(group.name(), group.voters()));
        return voters;
    }

    /**
     * Returns the status of each group as its leader sees it, combined with the problems, warnings and lag of the other
     * replicas.
     */
    List<GroupStatus> groups() {
        return replicas.values().stream().map(this::merge).toList();
    }

    private GroupStatus merge(List<Replica> replicas) {
        GroupStatus best = replicas.stream()
                .max(Comparator.comparingLong((Replica replica) -> replica.status.term())
                        .thenComparing(Replica::leads)
                        .thenComparing(replica -> replica.status.leader() != 0))
                .orElseThrow()
                .status;
        Optional<Replica> missing = replicas.stream()
                .filter(Replica::isMissing)
                .max(Comparator.comparing(replica -> replica.status.state() == GroupStatus.State.STOPPED));
        return new GroupStatus(
                best.name(),
                best.type(),
                best.clusterId(),
                missing.map(replica -> replica.status.state()).orElse(best.state()),
                confirmedLeader(best.leader(), replicas),
                best.term(),
                best.commit(),
                replicas.stream()
                        .filter(replica -> replica.status.state() == GroupStatus.State.RUNNING)
                        .mapToLong(replica -> replica.status.applied())
                        .min()
                        .orElse(0),
                best.voters(),
                Math.min(best.toleratedFailures(), spareMachines(best.voters(), replicas)),
                missing.map(replica -> ClusterStatusFormatter.hostName(replica.host.id()) + ": "
                        + replica.status.problem().orElse("")),
                replicas.stream()
                        .flatMap(replica -> replica.status.warnings().stream().map(replica::says))
                        .toList(),
                replicas.stream()
                        .filter(replica -> !replica.status.unreadyReason().isEmpty() && replica.status.leader() != 0)
                        .map(replica -> replica.says(replica.status.unreadyReason()))
                        .findFirst()
                        .orElse(""),
                0,
                0);
    }

    /**
     * Returns how many more voters the group can lose, if voters with a hung state machine are counted as already lost.
     * The leader's own figure counts such voters as healthy because they still store log entries, but they could not
     * take over as leader.
     */
    private static int spareMachines(List<Long> voters, List<Replica> replicas) {
        long hung = replicas.stream()
                .filter(replica -> voters.contains(replica.host.id())
                        && Warnings.from(replica.status.warnings()).hangs())
                .count();
        return Math.max(0, (voters.size() - 1) / 2 - (int) hung);
    }

    /**
     * Returns {@code named} if the host with that ID is confirmed as the group's leader, and 0 otherwise. If that host
     * responded, it must itself report that it leads. If it did not respond, a voter must report it as the leader.
     *
     * <p>Reports from non-voters are ignored. Non-voters never start elections, so they may still name a leader that
     * stepped down long ago.
     */
    private long confirmedLeader(long named, List<Replica> replicas) {
        boolean answered = answers.keySet().stream().anyMatch(host -> host.id() == named);
        return replicas.stream()
                        .filter(replica -> replica.status.leader() == named)
                        .anyMatch(answered ? Replica::leads : Replica::votes)
                ? named
                : 0;
    }

    long count(Predicate<GroupStatus> condition) {
        return groups().stream().filter(condition).count();
    }

    /**
     * Returns one sentence for each problem found in the groups. A group that cannot tolerate any failure is reported
     * only if it has at least three voters.
     */
    List<String> problems() {
        List<String> problems = new ArrayList<>(silences);
        addCount("groups without a leader", group -> group.leader() == 0, problems);
        addCount(
                "groups with a replica that is not running",
                group -> group.problem().isPresent(),
                problems);
        addCount("groups with a warning", group -> !group.warnings().isEmpty(), problems);
        addCount(
                "groups with a replica that is not ready",
                group -> !group.unreadyReason().isEmpty(),
                problems);
        addCount(
                "groups in which a voting host does not vote yet",
                group -> !group.voters().isEmpty() && !group.voters().containsAll(votingHostsOf(group)),
                problems);
        addCount(
                "groups that one more failure would stop",
                group -> group.toleratedFailures() == 0 && group.voters().size() > 2,
                problems);
        return problems;
    }

    /** Returns the IDs of the hosts that have reported a replica of the group, excluding hosts that are learners. */
    private List<Long> votingHostsOf(GroupStatus group) {
        return replicas(group.name()).stream()
                .map(Replica::host)
                .filter(host -> host.role() != Member.Role.LEARNER)
                .map(Member::id)
                .toList();
    }

    private void addCount(String what, Predicate<GroupStatus> condition, List<String> problems) {
        long count = count(condition);
        if (count > 0) {
            problems.add(what + ": " + count);
        }
    }
}
