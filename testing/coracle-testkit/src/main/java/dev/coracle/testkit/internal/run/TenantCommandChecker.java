package dev.coracle.testkit.internal.run;

import dev.coracle.internal.foundation.world.World;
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

/**
 * Records the commands that the {@link TenantStateMachine} groups have acknowledged and applied, and checks them. Each incarnation
 * of a group is identified by its cluster ID.
 */
final class TenantCommandChecker {
    private final ViolationSink violations;

    /**
     * The first replica that started under each cluster ID, in order of start time. A group gets a new cluster ID
     * whenever it is created, restored or recovered.
     */
    private final Map<Long, World.Replica> lives = new LinkedHashMap<>();

    /** The cluster IDs of the group incarnations that have ended, and so must not acknowledge any more commands. */
    private final Set<Long> ended = new HashSet<>();

    /**
     * The commands that each group incarnation has acknowledged, by cluster ID. A command is identified by a unique
     * string, its "mark".
     */
    private final Map<Long, Set<String>> acknowledged = new HashMap<>();

    /** Maps each command's identifying string (its "mark") to the ID of the first group that applied the command. */
    private final Map<String, Long> appliers = new HashMap<>();

    /** The key that identifies each replica's files on its host, by the pair of group ID and member ID. */
    private final Map<List<Long>, Long> keys = new HashMap<>();

    private final Set<List<Long>> broken = new HashSet<>();

    TenantCommandChecker(ViolationSink violations) {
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

    /** Returns the cluster IDs of all groups that have had this name so far. */
    List<Long> clustersOf(String name) {
        return livesOf(name).map(World.Replica::clusterId).toList();
    }

    void end(List<Long> clusters) {
        ended.addAll(clusters);
    }

    /**
     * Marks the replica with the given cluster ID and member ID as broken, so that it fails whenever it reads a
     * snapshot.
     */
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

    /**
     * Returns a callback that checks the result of the command identified by {@code mark}. The result must not come
     * from a group incarnation that had already ended when this method was called. Call this method before sending the
     * command.
     */
    Consumer<TenantStateMachine.Answer> beforeCommand(String mark) {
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

    /**
     * Returns the identifying strings ("marks") of all commands that any incarnation of the named group has
     * acknowledged.
     */
    Set<String> marksOf(String name) {
        return livesOf(name)
                .flatMap(life -> acknowledged.getOrDefault(life.clusterId(), Set.of()).stream())
                .collect(Collectors.toSet());
    }

    /** Returns a callback that checks the result of a query. Call this method before sending the query. */
    Consumer<TenantStateMachine.Answer> beforeQuery() {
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
