package dev.coracle.testkit.internal.run;

import dev.coracle.World;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.internal.base.ViolationSink;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Records what the {@link Tenant}s have acknowledged and applied, and checks it. A cluster id stands for one life of a group. */
final class TenantLedger {
    private final ViolationSink violations;

    /** The first replica that has started with each cluster id, in that order. */
    private final Map<Long, World.Replica> lives = new LinkedHashMap<>();

    /** The cluster ids that must acknowledge no further command. */
    private final Set<Long> ended = new HashSet<>();

    /** By cluster id. */
    private final Map<Long, Set<String>> acknowledged = new HashMap<>();

    /** The id of the group that has applied each mark first. */
    private final Map<String, Long> appliers = new HashMap<>();

    /** The key of each member of each group. */
    private final Map<List<Long>, Long> keys = new HashMap<>();

    private final Set<List<Long>> broken = new HashSet<>();

    TenantLedger(ViolationSink violations) {
        this.violations = violations;
    }

    static String returnOf(String message) {
        return "returned-" + message;
    }

    void onStart(World.Replica replica) {
        lives.putIfAbsent(replica.clusterId(), replica);
        long latest =
                livesOf(replica.group()).mapToLong(World.Replica::groupId).max().orElseThrow();
        livesOf(replica.group()).filter(life -> life.groupId() < latest).forEach(life -> ended.add(life.clusterId()));
        if (keys.computeIfAbsent(List.of(replica.groupId(), replica.memberId()), member -> replica.key())
                != replica.key()) {
            violations.report(Invariant.NUMBERS_USED_ONCE, replica + " has had another key");
        }
    }

    private Stream<World.Replica> livesOf(String name) {
        return lives.values().stream().filter(life -> life.group().equals(name));
    }

    /** The cluster ids that a name has had so far. */
    List<Long> clustersOf(String name) {
        return livesOf(name).map(World.Replica::clusterId).toList();
    }

    void end(List<Long> clusters) {
        ended.addAll(clusters);
    }

    /** Lets a replica fail whenever it reads a snapshot. */
    void breakReplica(long cluster, long member) {
        broken.add(List.of(cluster, member));
    }

    boolean isBroken(World.Replica replica) {
        return broken.contains(List.of(replica.clusterId(), replica.memberId()));
    }

    void onApplied(World.Replica replica, String mark, boolean again) {
        long first = appliers.computeIfAbsent(mark, absent -> replica.groupId());
        if (again || (first != replica.groupId() && mark.startsWith("message"))) {
            violations.report(
                    Invariant.SUCCESSORS_ARE_APART, replica + " applies " + mark + ", as group " + first + " has");
        }
    }

    boolean wasApplied(String mark) {
        return appliers.containsKey(mark);
    }

    /** Called before a command. Returns the check of its result. */
    Consumer<Tenant.Answer> beforeCommand(String mark) {
        Set<Long> endedBefore = Set.copyOf(ended);
        return answer -> {
            if (endedBefore.contains(answer.cluster())) {
                violations.report(
                        Invariant.ENDED_GROUPS_ARE_SILENT,
                        lives.get(answer.cluster()) + " has a successor, and acknowledges " + mark);
            }
            require(answer.cluster(), Set.of(mark));
        };
    }

    void require(long cluster, Set<String> marks) {
        acknowledged.computeIfAbsent(cluster, absent -> new HashSet<>()).addAll(marks);
    }

    /** All that has been acknowledged under a name. */
    Set<String> marksOf(String name) {
        return livesOf(name)
                .flatMap(life -> acknowledged.getOrDefault(life.clusterId(), Set.of()).stream())
                .collect(Collectors.toSet());
    }

    /** Called before a query. Returns the check of its result. */
    Consumer<Tenant.Answer> beforeQuery() {
        Map<Long, Set<String>> before = new HashMap<>();
        acknowledged.forEach((cluster, marks) -> before.put(cluster, new TreeSet<>(marks)));
        return answer -> {
            Set<String> missing = before.getOrDefault(answer.cluster(), new TreeSet<>());
            missing.removeAll(answer.marks());
            if (!missing.isEmpty()) {
                violations.report(
                        Invariant.CREATED_GROUPS_KEEP_ALL, lives.get(answer.cluster()) + " has lost " + missing);
            }
        };
    }
}
