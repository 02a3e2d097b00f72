package dev.coracle.scenarios;

import dev.coracle.testkit.SimulatedCluster;
import dev.coracle.testkit.internal.base.SimulationTimeouts;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;

/**
 * Ends the leader of members or hosts that have slow and replaying state machines, priorities and partial partitions,
 * and checks who leads next. Then heals the cluster, and checks that the leadership follows the priorities.
 */
public final class LeadershipSimulation {
    /** The backlog of a slow state machine in election timeouts. It outlasts the run. */
    private static final int BACKLOG = 200;

    /** The guarantees that this simulation checks in addition to those of Raft. */
    public enum Promise {
        /** A leader that falls behind after its election stays. */
        LOAD_MOVES_NO_LEADER,
        /** If Raft allows any member to win an election, a leader is elected. */
        MAJORITY_ELECTS,
        /** A member that was elected while it was behind hands over if a suitable voter reaches a majority. */
        CAUGHT_UP_LEADS,
        /** Handovers neither alternate nor repeat quickly. */
        LEADERSHIP_SETTLES,
        /** A healthy cluster is eventually led by a member with the highest priority. */
        PREFERRED_LEADS,
        /** A stopping leader hands over directly to the highest priority. */
        PREFERRED_SUCCEEDS,
        /** Priorities do not undo an operator's transfer. */
        TRANSFER_HOLDS,
        /** A member that fails whenever it leads is offered the leadership ever more rarely. */
        FLAPPING_IS_DAMPED
    }

    /** Signals that a {@link Promise} was broken. */
    public static final class BrokenPromise extends AssertionError {
        private static final long serialVersionUID = 1L;

        public final Promise promise;

        BrokenPromise(Promise promise, String details) {
            super(promise + ": " + details);
            this.promise = promise;
        }
    }

    private final SplittableRandom random;
    private final int[] priorities;
    private final boolean onHosts;
    private final SlowCluster cluster;
    private final Set<Integer> behind = new HashSet<>();
    private final Set<Integer> shortLogs = new HashSet<>();
    private final Set<Integer> down = new HashSet<>();
    private final Set<Set<Integer>> cuts = new HashSet<>();

    private LeadershipSimulation(long seed) {
        random = new SplittableRandom(seed);
        int size = random.nextInt(4) == 0 ? 3 : 5;
        priorities = random.ints(size, 0, 1 + random.nextInt(4)).toArray();
        onHosts = random.nextInt(4) == 0;
        cluster = new SlowCluster(seed, size, onHosts, host -> priorities[host]);
    }

    /** Runs one seed, and returns whether a member was elected while it was behind. */
    public static boolean run(long seed) {
        LeadershipSimulation simulation = new LeadershipSimulation(seed);
        try {
            simulation.fallBehind();
            simulation.endLeader();
            boolean electedBehind = simulation.checkSuccessors();
            if (!simulation.onHosts) {
                simulation.checkPriorities();
            }
            return electedBehind;
        } finally {
            simulation.cluster.close();
        }
    }

    private void fallBehind() {
        int elections = cluster.group.elections();
        cluster.hosts.stream().filter(host -> random.nextInt(5) < 2).forEach(behind::add);
        List<Integer> replaying = behind.stream()
                .filter(host -> host != 0 && random.nextBoolean())
                .toList();
        behind.stream().filter(host -> !replaying.contains(host)).forEach(cluster::slowDown);
        cluster.commit(BACKLOG);
        replaying.forEach(cluster::replay);
        check(Promise.LOAD_MOVES_NO_LEADER, cluster.leader() == 0 && cluster.group.elections() == elections);
    }

    private void endLeader() {
        if (random.nextInt(3) == 0) {
            // Only the members that are behind get the last entry, so Raft prefers them.
            cluster.hosts.stream()
                    .filter(host -> host != 0 && !behind.contains(host))
                    .forEach(shortLogs::add);
            shortLogs.forEach(host -> cluster.cut(0, host));
            var unused = cluster.write(0);
            cluster.processes.run(SimulatedCluster.TICK.multipliedBy(3));
        }
        down.add(0);
        if (random.nextBoolean()) {
            cluster.processes.kill(0);
        } else {
            cluster.processes.crash(0);
        }
        int cutsInTen = random.nextInt(5);
        for (int one = 1; one < cluster.hosts.size(); one++) {
            for (int other = 1; other < one; other++) {
                if (random.nextInt(10) < cutsInTen) {
                    cuts.add(Set.of(one, other));
                    cluster.cut(one, other);
                }
            }
        }
        if (cluster.hosts.size() > 3 && random.nextInt(3) == 0) {
            int second = 1 + random.nextInt(cluster.hosts.size() - 1);
            down.add(second);
            cluster.processes.kill(second);
        }
    }

    private boolean checkSuccessors() {
        if (cluster.hosts.stream().noneMatch(this::canWin)) {
            return false;
        }
        check(Promise.MAJORITY_ELECTS, cluster.within(20, () -> cluster.leader() >= 0));
        boolean electedBehind = behind.contains(cluster.leader());
        check(Promise.CAUGHT_UP_LEADS, cluster.within(80, this::hasBestLeader));
        int elections = cluster.group.elections();
        cluster.run(40);
        check(Promise.LEADERSHIP_SETTLES, cluster.group.elections() - elections <= 4);
        return electedBehind;
    }

    private void checkPriorities() {
        cluster.processes.mend();
        cluster.hosts.forEach(host -> cluster.processes.host(host).setCommandTime(0));
        down.forEach(cluster::start);
        cluster.run(5);
        // Failed handovers during the partition may have raised the wait to 320 election timeouts.
        check(Promise.PREFERRED_LEADS, cluster.within(400, () -> isLedByHighestExcept(-1)));
        int elections = cluster.group.elections();
        cluster.run(15);
        check(Promise.LEADERSHIP_SETTLES, cluster.group.elections() == elections);
        switch (random.nextInt(3)) {
            case 0 -> stopLeader();
            case 1 -> transfer();
            default -> flap();
        }
    }

    private void stopLeader() {
        int leader = cluster.leader();
        cluster.deployment.close(leader);
        cluster.within(2, () -> cluster.leader() >= 0 && cluster.leader() != leader);
        check(Promise.PREFERRED_SUCCEEDS, isLedByHighestExcept(leader));
    }

    private void transfer() {
        int target = random.nextInt(cluster.hosts.size());
        cluster.member(random.nextInt(cluster.hosts.size()))
                .transferLeadership(cluster.member(target).id())
                .join();
        check(Promise.TRANSFER_HOLDS, !cluster.within(30, () -> cluster.leader() != target));
    }

    /** Each other member may offer the leadership after 5 and after 20 election timeouts, but not yet after 80. */
    private void flap() {
        int flapping = cluster.leader();
        long endNanos = cluster.processes.time().toNanos() + 80 * SimulationTimeouts.ELECTION_NANOS;
        for (int returns = 0;
                cluster.leader() == flapping && cluster.processes.time().toNanos() < endNanos;
                returns++) {
            check(Promise.FLAPPING_IS_DAMPED, returns <= 2 * (cluster.hosts.size() - 1));
            cluster.processes.kill(flapping);
            check(Promise.MAJORITY_ELECTS, cluster.within(20, () -> cluster.leader() >= 0));
            cluster.start(flapping);
            cluster.within(30, () -> cluster.leader() == flapping);
        }
    }

    private boolean isLedByHighestExcept(int excluded) {
        int leader = cluster.leader();
        return leader >= 0
                && leader != excluded
                && cluster.hosts.stream().allMatch(host -> host == excluded || priorities[host] <= priorities[leader]);
    }

    private boolean hasBestLeader() {
        int leader = cluster.leader();
        return leader >= 0
                && (!behind.contains(leader)
                        || cluster.hosts.stream()
                                .noneMatch(host -> !behind.contains(host)
                                        && reaches(leader, host)
                                        && isMajority(reachedBy(host))));
    }

    private boolean canWin(int host) {
        return isMajority(reachedBy(host).stream()
                .filter(voter -> !shortLogs.contains(host) || shortLogs.contains(voter))
                .toList());
    }

    private List<Integer> reachedBy(int host) {
        return cluster.hosts.stream().filter(other -> reaches(host, other)).toList();
    }

    private boolean reaches(int one, int other) {
        return !down.contains(one) && !down.contains(other) && (one == other || !cuts.contains(Set.of(one, other)));
    }

    private boolean isMajority(List<Integer> voters) {
        return 2 * voters.size() > cluster.hosts.size();
    }

    private void check(Promise promise, boolean holds) {
        if (!holds) {
            throw new BrokenPromise(
                    promise,
                    "priorities " + Arrays.toString(priorities) + ", behind " + behind + ", short logs " + shortLogs
                            + " " + cluster);
        }
    }
}
