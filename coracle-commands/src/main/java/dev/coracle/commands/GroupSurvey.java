package dev.coracle.commands;

import dev.coracle.GroupStatus;
import dev.coracle.HostClient;
import dev.coracle.HostStatus;
import dev.coracle.Member;
import dev.coracle.PlacementStatus;
import dev.coracle.node.text.Phrase;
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

/** What all hosts say about their groups. No single host knows enough: each sees only its own replicas. */
final class GroupSurvey {
    static final String INCOMPLETE =
            "groups that run only on silent hosts are left out, since the placement is unknown: ";

    /** One host's view of a group. */
    record Replica(Member host, GroupStatus status) {
        boolean leads() {
            return status.leader() == host.id();
        }

        boolean votes() {
            return status.voters().contains(host.id());
        }

        String says(String text) {
            return ClusterTable.name(host.id()) + ": " + text;
        }

        /** A learner may have no replica, and then reports it as starting. */
        boolean isMissing() {
            return status.state() == GroupStatus.State.STOPPED
                    || (status.state() == GroupStatus.State.STARTING && host.role() != Member.Role.LEARNER);
        }
    }

    private final List<Member> hosts;
    private final Map<Member, HostStatus> answers = new LinkedHashMap<>();
    private final List<String> silences = new ArrayList<>();
    private final Map<String, List<Replica>> replicas = new TreeMap<>();

    /** The groups in the placement; empty if that was not told. */
    private List<PlacementStatus.Group> placed = List.of();

    GroupSurvey(List<Member> hosts) {
        this.hosts = hosts;
    }

    /**
     * Asks all hosts at once.
     *
     * @param name the only group or set of shards of interest; null for all
     */
    static GroupSurvey ask(HostClient client, @Nullable String name) {
        return ask(client, name, client.placement());
    }

    /** The same with a placement that was asked for already. Without it, the survey has the groups of the hosts that answer. */
    static GroupSurvey ask(HostClient client, @Nullable String name, CompletableFuture<PlacementStatus> placement) {
        GroupSurvey survey = new GroupSurvey(RunningCluster.await(client.members()));
        Map<Member, CompletableFuture<HostStatus>> calls = new LinkedHashMap<>();
        survey.hosts.forEach(host -> calls.put(host, client.status(host)));
        calls.forEach((host, call) -> {
            try {
                survey.add(host, RunningCluster.await(call));
            } catch (CommandFailedException e) {
                survey.silences.add(ClusterTable.name(host.id()) + " gives no status: " + e.getMessage());
            }
        });
        if (survey.answers.isEmpty()) {
            throw new CommandFailedException(GroupTable.visible(String.join("; ", survey.silences)));
        }
        Set<String> all = new TreeSet<>(survey.replicas.keySet());
        try {
            survey.placed = RunningCluster.await(placement).groups();
        } catch (CommandFailedException e) {
            if (!Phrase.OLDER_HOST.isIn(e.getMessage())) {
                survey.silences.add(INCOMPLETE + e.getMessage());
            }
        }
        survey.placed.forEach(group -> all.add(group.name()));
        List<String> chosen = name == null ? List.copyOf(all) : GroupChoice.matching(all, List.of(name));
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

    /** Null if the host gave no status. */
    @Nullable
    HostStatus answer(Member host) {
        return answers.get(host);
    }

    List<Replica> replicas(String name) {
        return replicas.getOrDefault(name, List.of());
    }

    /** The hosts that vote in each group. Where no replica tells, they are all that have one. */
    Map<String, List<Long>> voters() {
        Map<String, List<Long>> voters = new TreeMap<>();
        placed.forEach(group -> voters.put(group.name(), group.hosts()));
        groups().stream()
                .filter(group -> !group.voters().isEmpty())
                .forEach(group -> voters.put(group.name(), group.voters()));
        return voters;
    }

    /** Each group as its leader sees it, but with the problems, warnings and delays of the other replicas too. */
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
                missing.map(replica -> ClusterTable.name(replica.host.id()) + ": "
                        + replica.status.problem().orElse("")),
                replicas.stream()
                        .flatMap(replica -> replica.status.warnings().stream().map(replica::says))
                        .toList(),
                replicas.stream()
                        .filter(replica -> !replica.status.unreadyReason().isEmpty() && replica.status.leader() != 0)
                        .map(replica -> replica.says(replica.status.unreadyReason()))
                        .findFirst()
                        .orElse(""));
    }

    /** A voter whose machine hangs still stores entries, so its leader counts it. But it could not take over. */
    private static int spareMachines(List<Long> voters, List<Replica> replicas) {
        long hung = replicas.stream()
                .filter(replica -> voters.contains(replica.host.id())
                        && replica.status.warnings().stream().anyMatch(Phrase.HANGS::isIn))
                .count();
        return Math.max(0, (voters.size() - 1) / 2 - (int) hung);
    }

    /**
     * Returns the named leader if it says so itself, or if its host gives no status while a voter names it, and otherwise 0. A
     * replica that does not vote never campaigns, so it goes on naming a leader that has long stepped down.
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

    /** What is wrong, a sentence each. With one or two voters it is normal to tolerate no failure. */
    List<String> problems() {
        List<String> problems = new ArrayList<>(silences);
        addCount("groups without a leader", group -> group.leader() == 0, problems);
        addCount(
                "groups with a replica that does not run",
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

    /** A host does not list a group that runs on other hosts only. */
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
