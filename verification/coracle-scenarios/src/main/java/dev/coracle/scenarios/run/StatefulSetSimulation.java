package dev.coracle.scenarios.run;

import dev.coracle.Codec;
import dev.coracle.Raft;
import dev.coracle.StateMachine;
import dev.coracle.testkit.Fault;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.SeedReport;
import dev.coracle.testkit.internal.base.FaultAndOperationFilter;
import dev.coracle.testkit.internal.base.MemberFilePaths;
import dev.coracle.testkit.internal.base.SimulationTimeouts;
import dev.coracle.testkit.internal.cluster.SingleGroupCluster;
import dev.coracle.testkit.internal.run.CommonSimulationSteps;
import dev.coracle.testkit.internal.run.SeededSimulationRun;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/**
 * One simulation run of the pods of a {@link SimulatedStatefulSet}. The pods start in any order and sometimes lose their
 * volumes. No acknowledged write may be lost, and the cluster must recover automatically. Some runs, called "reckless",
 * lose more volumes than the cluster can survive. In those, the pods may wait forever, but must not bootstrap a second
 * cluster. Some others end with the automatic removal of all founders, which then return.
 */
public final class StatefulSetSimulation implements SeededSimulationRun {
    private static final int WRITES = 100;
    private static final Duration WRITE_INTERVAL = Duration.ofMillis(150);

    /**
     * How long the test watches the initial members after erasing their volumes, to check that they do not bootstrap a
     * second cluster. The time is several times as long as bootstrapping takes.
     */
    private static final Duration TEMPTATION = SimulationTimeouts.REQUEST_TIMEOUT.multipliedBy(8);

    private static final Duration REMOVAL_WAIT = Duration.ofNanos(10 * SimulationTimeouts.ELECTION_NANOS);

    /** A state machine that stores the set of numbers written to it. */
    private static final class Numbers implements StateMachine<Integer, Integer> {
        private BitSet written = new BitSet();

        @Override
        public Integer apply(Integer number) {
            written.set(number);
            return number;
        }

        @Override
        public PinnedState snapshot() {
            byte[] bytes = written.toByteArray();
            return out -> out.write(bytes);
        }

        @Override
        public void restore(InputStream in) throws IOException {
            written = BitSet.valueOf(in.readAllBytes());
        }
    }

    private final long seed;
    private final FaultAndOperationFilter plan;
    private final SplittableRandom random;
    private final SimulationEnvironment processes;
    private final SingleGroupCluster<Integer, Integer> cluster;
    private final int founders;
    private final boolean reckless;
    private final boolean losesVolumes;
    private final SimulatedStatefulSet pods;
    private final PodFaults faults;
    private final BitSet acknowledged = new BitSet();

    /** The IDs of the clusters that have acknowledged writes. */
    private final Set<Long> writingClusters = new HashSet<>();

    private boolean removesLost;

    public StatefulSetSimulation(long seed, Options options) {
        this.seed = seed;
        plan = options.plan();
        random = new SplittableRandom(seed);
        processes = new SimulationEnvironment(random.nextLong());
        if (options.diary() != null) {
            processes.setDiary(options.diary());
        }
        int snapshotEntries = 10 + random.nextInt(100);
        cluster = new SingleGroupCluster<>(
                processes,
                Codec.int32(),
                Codec.int32(),
                host -> new Numbers(),
                builder -> (removesLost ? builder.removeLostAfter(REMOVAL_WAIT, 3) : builder)
                        .snapshotEntries(snapshotEntries)
                        .catchUpEntries(5)
                        .segmentBytes(16_384));
        founders = options.hosts() > 0 ? Math.max(3, options.hosts()) : random.nextInt(5) == 0 ? 5 : 3;
        reckless = random.nextInt(3) == 0;
        losesVolumes = options.faults().contains(Fault.EMPTY_DISK);
        pods = new SimulatedStatefulSet(cluster, founders, random.split());
        faults = new PodFaults(pods, processes, random.split(), options.faults(), plan, reckless);
    }

    @Override
    public SeedReport run() {
        faults.begin();
        // Choose when to add two pods: just before the write with this number. A value of WRITES or more means never.
        int growsAt = random.nextBoolean() ? random.nextInt(2 * WRITES) : 0;
        for (int number = 0; number < WRITES; number++) {
            if (number == growsAt) {
                pods.scaleTo(founders + 2);
            }
            write(number, random.nextInt(processes.hosts()));
            processes.run(WRITE_INTERVAL);
        }
        faults.end();
        if (processes.runUntil(pods::isWhole, reckless ? TEMPTATION : SimulationTimeouts.RECOVERY_LIMIT) || !reckless) {
            requireAllWrites();
            if (losesVolumes && processes.hosts() > founders && random.nextBoolean()) {
                // Erase the volumes of all initial members. They must not bootstrap a new cluster, because calls from
                // the pods that joined later tell them that one exists.
                IntStream.range(0, founders).forEach(pods::loseVolume);
                processes.run(TEMPTATION);
            } else if (losesVolumes && founders == 3 && random.nextBoolean()) {
                removeFounders();
                if (random.nextInt(3) == 0) {
                    letFoundersReturnUnreachable();
                } else {
                    letFoundersReturn();
                }
            }
        }
        return new SeedReport(
                seed,
                processes.network().trace(),
                processes.time(),
                processes.happened(),
                cluster.elections(),
                faults.done(),
                WRITES,
                acknowledged.get(0, WRITES).cardinality(),
                cluster.machineChecker().applied(),
                cluster.machineChecker().restored(),
                processes.network().lost(),
                SeedReport.Checkpoints.NONE);
    }

    /** Enables automatic removal, adds a majority of other pods, and keeps the founders away until they are removed. */
    private void removeFounders() {
        removesLost = true;
        IntStream.range(0, processes.hosts()).forEach(host -> processes.ifUp(host, () -> processes.kill(host)));
        pods.scaleTo(2 * founders + 1);
        // Let the timers of earlier partitions expire, because they would mend the network.
        processes.run(TEMPTATION);
        requireAllWrites();
        for (int host = 0; host < founders; host++) {
            if (random.nextInt(3) == 0) {
                processes.isolate(host);
            } else {
                pods.setDown(host, true);
            }
        }
        boolean removed = processes.runUntil(
                () -> IntStream.range(founders, processes.hosts())
                        .mapToObj(cluster::member)
                        .allMatch(raft -> raft != null && raft.members().size() == founders + 1),
                SimulationTimeouts.RECOVERY_LIMIT);
        CommonSimulationSteps.require(Invariant.RECOVERY, removed, "the founders are not removed: " + cluster);
    }

    /** Brings the founders back under load, with or without their volumes, and crashes them while they rejoin. */
    private void letFoundersReturn() {
        int keptVolumes = random.nextBoolean() ? 0 : random.nextInt(1 << founders);
        processes.note("the founders return, with the volumes " + Integer.toBinaryString(keptVolumes));
        processes.mend();
        for (int host = 0; host < founders; host++) {
            if ((keptVolumes >> host & 1) == 0) {
                pods.loseVolume(host);
            }
            pods.setDown(host, false);
        }
        // A second cluster breaks other invariants before it acknowledges a write.
        processes.deferViolations(this::writeWhileFoundersCrash);
        if (keptVolumes == 0) {
            // Follow the advice of the waiting founders.
            processes.ifUp(0, () -> processes.kill(0));
            cluster.startJoining(0, List.of(founders), 0);
        }
        requireAllWrites();
    }

    private void letFoundersReturnUnreachable() {
        IntStream.range(0, founders).forEach(host -> pods.setDown(host, true));
        new UnreachableFoundersScenario(
                        processes,
                        random,
                        processes.addresses().subList(0, founders),
                        () -> Raft.builder(new Numbers(), Codec.int32(), Codec.int32())
                                .dataDirectory(MemberFilePaths.DIRECTORY)
                                .segmentBytes(16_384)
                                .tickInterval(SimulationTimeouts.TICK)
                                .requestTimeout(SimulationTimeouts.REQUEST_TIMEOUT)
                                .removeLostAfter(REMOVAL_WAIT, 3))
                .run();
    }

    private void writeWhileFoundersCrash() {
        for (int number = WRITES; number < WRITES + TEMPTATION.dividedBy(WRITE_INTERVAL); number++) {
            int founder = random.nextInt(founders);
            if (random.nextInt(15) == 0) {
                processes.ifUp(founder, () -> processes.crash(founder));
            }
            write(number, random.nextInt(processes.hosts()));
            processes.run(WRITE_INTERVAL);
            CommonSimulationSteps.require(
                    Invariant.CLUSTERS_APART,
                    writingClusters.size() <= 1,
                    "several clusters acknowledge writes: " + writingClusters);
        }
    }

    private void write(int number, int host) {
        Raft<Integer, Integer, ?> raft = cluster.member(host);
        if (raft != null && (number >= WRITES || plan.hasOperation(number))) {
            var unused = cluster.calls()
                    .make(
                            processes.process(host),
                            "Raft.propose/1",
                            SimulationTimeouts.REQUEST_TIMEOUT,
                            () -> raft.propose(number))
                    .thenAccept(written -> {
                        acknowledged.set(written);
                        writingClusters.add(raft.clusterId());
                    });
        }
    }

    private void requireAllWrites() {
        Duration limit = processes.time().plus(SimulationTimeouts.RECOVERY_LIMIT);
        for (int host = 0; host < processes.hosts(); host++) {
            BitSet missing = (BitSet) acknowledged.clone();
            while (!subtractState(host, missing)) {
                CommonSimulationSteps.require(
                        Invariant.RECOVERY,
                        processes.time().compareTo(limit) < 0,
                        "the pods do not recover: " + cluster);
                processes.run(CommonSimulationSteps.STEP);
            }
            CommonSimulationSteps.require(
                    Invariant.LINEARIZABILITY,
                    missing.isEmpty(),
                    "pod " + host + " lacks the acknowledged writes " + missing);
        }
    }

    /**
     * Reads the state on a pod linearizably, and removes the numbers found there from {@code numbers}. Returns false if
     * the cluster is not ready for the read.
     */
    private boolean subtractState(int host, BitSet numbers) {
        Raft<Integer, Integer, StateMachine<Integer, Integer>> raft = cluster.member(host);
        if (raft == null || !pods.isWhole()) {
            return false;
        }
        CompletableFuture<BitSet> read = cluster.calls()
                .make(
                        processes.process(host),
                        "Raft.read/1",
                        SimulationTimeouts.REQUEST_TIMEOUT,
                        () -> raft.read(machine -> (BitSet) ((Numbers) machine).written.clone()));
        if (!processes.runUntilDone(read, SimulationTimeouts.REQUEST_TIMEOUT) || read.isCompletedExceptionally()) {
            return false;
        }
        numbers.andNot(read.join());
        return true;
    }

    @Override
    public BitSet injectedNumbers() {
        return faults.injectedNumbers();
    }

    @Override
    public int operations() {
        return WRITES;
    }

    @Override
    public Set<String> callsDuringFaults() {
        return cluster.calls().made();
    }

    @Override
    public void close() {
        cluster.close();
    }
}
