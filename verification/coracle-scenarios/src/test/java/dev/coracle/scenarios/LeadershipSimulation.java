package dev.coracle.scenarios;

import dev.coracle.testkit.SimulatedCluster;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;

/**
 * Ends the leader of members or hosts that have slow and replaying state machines, priorities and partial partitions,
 * and checks who leads next.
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
        LEADERSHIP_SETTLES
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
    private final SlowCluster cluster;
    private final Set<Integer> behind = new HashSet<>();
    private final Set<Integer> shortLogs = new HashSet<>();
    private final Set<Integer> down = new HashSet<>();
    private final Set<Set<Integer>> cuts = new HashSet<>();

    private LeadershipSimulation(long seed) {
        random = new SplittableRandom(seed);
        int size = random.nextInt(4) == 0 ? 3 : 5;
        int[] priorities = random.ints(size, 0, 1 + random.nextInt(4)).toArray();
        cluster = new SlowCluster(seed, size, random.nextInt(4) == 0, host -> priorities[host]);
    }

    /** Runs one seed, and returns whether a member was elected while it was behind. */
    public static boolean run(long seed) {
        LeadershipSimulation simulation = new LeadershipSimulation(seed);
        try {
            simulation.fallBehind();
            simulation.endLeader();
            return simulation.checkSuccessors();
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
            throw new BrokenPromise(promise, "behind " + behind + ", short logs " + shortLogs + " " + cluster);
        }
    }
}
