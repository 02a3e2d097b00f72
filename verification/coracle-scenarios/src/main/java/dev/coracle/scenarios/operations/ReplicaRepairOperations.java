package dev.coracle.scenarios.operations;

import dev.coracle.GroupRecovery;
import dev.coracle.Raft;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;

/**
 * The test operations that stop or damage a group's replicas and then repair them. The caller must have reserved the
 * group, so that no other operation uses it. Each operation returns whether it was performed.
 */
record ReplicaRepairOperations(
        TestClusterMachines site, ClusterHostManager fleet, ConditionPoller waiting, AdminOperationListener reports) {
    /**
     * Briefly stops some or all replicas of a group, so that messages to the group are delayed, and then restarts them.
     */
    boolean restart(String group, SplittableRandom random) {
        soundReplicas(group, random).stream().limit(1 + random.nextInt(3)).forEach(this::close);
        waiting.pause(random.nextInt(30));
        mend(group);
        return true;
    }

    /** Stops all replicas of a group. They stay down until the group is restored. */
    void stop(String group, SplittableRandom random) {
        soundReplicas(group, random).forEach(this::close);
        waiting.pause(random.nextInt(40));
    }

    boolean repair(String group, SplittableRandom random) {
        damage(soundReplicas(group, random).subList(0, 1));
        return mend(group).contains(AdminOperationType.REPAIR);
    }

    boolean recover(String group, SplittableRandom random) {
        List<ClusterHostManager.Sighting> replicas = soundReplicas(group, random);
        if (random.nextBoolean()) {
            // Stop the replica that will survive, so that it misses some acknowledged commands before the other two are
            // damaged.
            close(replicas.get(2));
            waiting.pause(random.nextInt(20));
        }
        damage(replicas.subList(0, 2));
        return mend(group).contains(AdminOperationType.RECOVER);
    }

    /**
     * Repairs a group after a new release has changed the effects that old log entries produce. A replica that detects
     * such a change suspends their delivery. This method follows the documented procedure: it takes snapshots on the
     * unaffected replicas, and then repairs each affected one.
     */
    void renew(String group, SplittableRandom random) {
        waiting.untilNone("renewing " + group, () -> {
            List<ClusterHostManager.Sighting> replicas = soundReplicas(group, random);
            List<ClusterHostManager.Sighting> withholding = replicas.stream()
                    .filter(ClusterHostManager.Sighting::withholdsEffects)
                    .toList();
            replicas.stream()
                    .filter(replica -> !replica.withholdsEffects())
                    .forEach(replica -> waiting.get(fleet.client().snapshot(group, replica.host())));
            withholding.stream().findFirst().ifPresent(this::replace);
            return withholding;
        });
    }

    /** Makes one attempt to repair a replica that is running but has stopped delivering its effects. */
    void replace(ClusterHostManager.Sighting replica) {
        String group = replica.status().name();
        waiting.attempt(
                "repair " + group + " on " + replica.host(),
                () -> fleet.client().repair(group, replica.host()));
        mend(group);
    }

    /** Waits until the group has three replicas that run and vote, and returns them in any order. */
    private List<ClusterHostManager.Sighting> soundReplicas(String group, SplittableRandom random) {
        List<ClusterHostManager.Sighting> replicas = waiting.insist("finding the replicas of " + group, () -> {
            List<ClusterHostManager.Sighting> found = fleet.sightings(group);
            if (!isSound(found)) {
                throw new IOException(found.toString());
            }
            return new ArrayList<>(found);
        });
        Collections.rotate(replicas, random.nextInt(3));
        return replicas;
    }

    private static boolean isSound(List<ClusterHostManager.Sighting> replicas) {
        List<Long> hosts = replicas.stream()
                .map(ClusterHostManager.Sighting::host)
                .sorted()
                .toList();
        return hosts.size() == 3
                && replicas.stream()
                        .map(ClusterHostManager.Sighting::status)
                        .allMatch(status ->
                                status.leader() != 0 && status.voters().equals(hosts));
    }

    private void close(ClusterHostManager.Sighting replica) {
        String group = replica.status().name();
        waiting.attempt(
                "close " + group + " on " + replica.host(),
                () -> site.within(replica.machine(), host -> {
                    host.replica(group).ifPresent(Raft::close);
                    return true;
                }));
    }

    /**
     * Damages the given replicas, so that they fail to load their state. Each takes a snapshot first, because an
     * in-memory replica without a snapshot has no state to load.
     */
    private void damage(List<ClusterHostManager.Sighting> replicas) {
        for (ClusterHostManager.Sighting replica : replicas) {
            waiting.attempt(
                    "snapshot on " + replica.host(),
                    () -> fleet.client().snapshot(replica.status().name(), replica.host()));
        }
        replicas.forEach(fleet::damage);
        replicas.forEach(this::close);
    }

    /**
     * Restarts, repairs or recovers a group's replicas, as Coracle's documentation prescribes, until the group is
     * healthy. Returns the kinds of operation that were needed.
     */
    Set<AdminOperationType> mend(String group) {
        Set<AdminOperationType> done = EnumSet.noneOf(AdminOperationType.class);
        waiting.untilNone("mending " + group, () -> {
            List<ClusterHostManager.Sighting> replicas = fleet.sightings(group);
            List<Long> failed = replicas.stream()
                    .filter(ClusterHostManager.Sighting::hasStopped)
                    .map(ClusterHostManager.Sighting::host)
                    .filter(host -> !waiting.attempt(
                            "restart " + group + " on " + host,
                            () -> fleet.client().restart(group, host)))
                    .toList();
            if (!failed.isEmpty() && maybeRecover(group)) {
                done.add(AdminOperationType.RECOVER);
            } else if (!failed.isEmpty()
                    && replicas.stream().anyMatch(each -> each.status().leader() != 0)
                    && waiting.attempt("repair " + group, () -> fleet.client().repair(group, failed.get(0)))) {
                done.add(AdminOperationType.REPAIR);
            }
            return isSound(replicas) ? List.of() : List.of(replicas);
        });
        fleet.endDamage(group);
        reports.afterChange(group);
        return done;
    }

    private boolean maybeRecover(String group) {
        CompletableFuture<GroupRecovery> plan = fleet.client().planRecovery(group);
        if (!waiting.attempt("planning the recovery of " + group, () -> plan)) {
            return false;
        }
        long commit = fleet.sightings(group).stream()
                .filter(replica -> replica.host() == plan.join().survivor())
                .mapToLong(replica -> replica.status().commit())
                .max()
                .orElse(0);
        reports.beforeChange(
                group,
                new GroupLifecycleChange.Recovery(Math.min(commit, plan.join().lastIndex())));
        return waiting.attempt(plan.join().text(), () -> fleet.client().recover(group, reports::onLastEvent));
    }
}
