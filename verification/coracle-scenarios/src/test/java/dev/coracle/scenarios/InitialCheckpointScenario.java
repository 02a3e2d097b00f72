package dev.coracle.scenarios;

import dev.coracle.Codec;
import dev.coracle.Raft;
import dev.coracle.StateMachine;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.SimulatedCluster;
import dev.coracle.testkit.TestkitAccess;
import dev.coracle.testkit.Violation;
import dev.coracle.testkit.internal.application.DiskStateMachineFactory;
import dev.coracle.testkit.internal.base.MemberFilePaths;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;

/**
 * Founders load an initial state on disk while one of them is down, and their checkpoints are slow. That state is then no
 * longer available, and the members that crash or join must get it from a checkpoint.
 */
public final class InitialCheckpointScenario {
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final int FOUNDERS = 5;
    private static final long INITIAL = 1_000;

    /** A sum that begins with {@link #importable}. The simulation keeps it in files, and takes its checkpoints. */
    private final class ImportedSum implements StateMachine<Long, Long> {
        private long sum = importable;

        @Override
        public Long apply(Long number) {
            return sum += number;
        }

        @Override
        public PinnedState snapshot() {
            byte[] pinned = Codec.int64().encode(sum);
            return out -> out.write(pinned);
        }

        @Override
        public void restore(InputStream in) throws IOException {
            sum = Codec.int64().decode(in.readAllBytes());
        }
    }

    private final SplittableRandom random;
    private final SimulatedCluster<Long, Long> cluster;
    private long importable = INITIAL;
    private long expected = INITIAL;

    private InitialCheckpointScenario(long seed) {
        random = new SplittableRandom(seed);
        cluster = new SimulatedCluster<>(seed, ImportedSum::new, Codec.int64(), Codec.int64(), settings -> settings);
        var internals = TestkitAccess.internals(cluster);
        internals.setDiskMachines(
                new DiskStateMachineFactory(internals.processes(), random.split(), host -> MemberFilePaths.DIRECTORY));
    }

    /** Runs one seed, and throws a {@link Violation} if a member lacks the initial state. */
    public static void run(long seed) {
        InitialCheckpointScenario scenario = new InitialCheckpointScenario(seed);
        try {
            scenario.run();
        } finally {
            scenario.cluster.close();
        }
    }

    private void run() {
        for (int host = 0; host <= FOUNDERS; host++) {
            TestkitAccess.internals(cluster)
                    .processes()
                    .host(cluster.addHost())
                    .setSlowSnapshots(random.nextLong(500_000_000));
        }
        int late = FOUNDERS - 1;
        for (int host = 0; host < late; host++) {
            cluster.startFirst(host, FOUNDERS);
        }
        await(() -> cluster.leader() >= 0 && cluster.member(cluster.leader()) != null);
        for (int i = random.nextInt(1, 5); i > 0; i--) {
            member(cluster.leader()).propose(1L).join();
            expected++;
        }
        int crashed = random.nextInt(late);
        check(crashed);
        cluster.crash(crashed);
        importable = 0;
        cluster.startFirst(crashed, FOUNDERS);
        check(crashed);

        cluster.startJoining(FOUNDERS, List.of(0, 1, 2));
        check(FOUNDERS);
        importable = INITIAL;
        cluster.startFirst(late, FOUNDERS);
        check(late);
    }

    private void check(int host) {
        await(() -> cluster.member(host) != null);
        long sum = member(host).read(state -> state.sum).join();
        if (sum != expected) {
            throw new Violation(
                    Invariant.STATE_MACHINE_SAFETY, "host " + host + " has " + sum + " instead of " + expected, null);
        }
    }

    private Raft<Long, Long, ImportedSum> member(int host) {
        return Objects.requireNonNull(cluster.member(host, ImportedSum.class));
    }

    private void await(BooleanSupplier condition) {
        if (!cluster.runUntil(condition, PATIENCE)) {
            throw new Violation(Invariant.RECOVERY, "the cluster has not recovered: " + cluster, null);
        }
    }
}
