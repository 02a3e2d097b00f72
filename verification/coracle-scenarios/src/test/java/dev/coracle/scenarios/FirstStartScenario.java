package dev.coracle.scenarios;

import dev.coracle.Codec;
import dev.coracle.Raft;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.SimulatedCluster;
import dev.coracle.testkit.TestkitAccess;
import dev.coracle.testkit.Violation;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/**
 * Crashes a late founder and a joiner at random moments of their first starts, while the log already has commands. Their
 * state is in files, and their snapshots are slow. Odd seeds use a state machine with effects.
 */
public final class FirstStartScenario {
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final int FOUNDERS = 5;
    private static final int COMMANDS = 20;
    private static final int CRASHES = 3;

    private final SplittableRandom random;
    private final SimulatedCluster<Long, Long> cluster;

    private FirstStartScenario(long seed) {
        random = new SplittableRandom(seed);
        Function<Path, FileSum> machines = seed % 2 == 0 ? FileSum::new : FileSum.Active::new;
        cluster = SimulatedCluster.withFiles(seed, machines, Codec.int64(), Codec.int64(), settings -> settings);
    }

    /** Runs one seed, and throws a {@link Violation} if a member applies a command twice. */
    public static void run(long seed) {
        FirstStartScenario scenario = new FirstStartScenario(seed);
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
        for (int i = 0; i < COMMANDS; i++) {
            member(cluster.leader()).propose(1L).join();
        }
        startWithCrashes(late, () -> cluster.startFirst(late, FOUNDERS));
        startWithCrashes(FOUNDERS, () -> cluster.startJoining(FOUNDERS, List.of(0, 1, 2)));
        for (int host = 0; host <= FOUNDERS; host++) {
            long sum = member(host).read(FileSum::value).join();
            if (sum != COMMANDS) {
                throw new Violation(Invariant.STATE_MACHINE_SAFETY, "host " + host + " has the sum " + sum, null);
            }
        }
    }

    private void startWithCrashes(int host, Runnable start) {
        for (int i = 0; i < CRASHES; i++) {
            start.run();
            cluster.run(Duration.ofMillis(random.nextLong(1L << random.nextInt(4, 11))));
            if (random.nextBoolean()) {
                cluster.crash(host);
            } else {
                cluster.kill(host);
            }
        }
        start.run();
        await(() -> cluster.member(host) != null);
        cluster.run(Duration.ofSeconds(5));
    }

    private Raft<Long, Long, FileSum> member(int host) {
        return Objects.requireNonNull(cluster.member(host, FileSum.class));
    }

    private void await(BooleanSupplier condition) {
        if (!cluster.runUntil(condition, PATIENCE)) {
            throw new Violation(Invariant.RECOVERY, "the cluster has not recovered: " + cluster, null);
        }
    }
}
