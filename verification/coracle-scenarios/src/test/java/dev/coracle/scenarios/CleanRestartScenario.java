package dev.coracle.scenarios;

import dev.coracle.Codec;
import dev.coracle.Raft;
import dev.coracle.effects.Once;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.SimulatedCluster;
import dev.coracle.testkit.TestkitAccess;
import dev.coracle.testkit.Violation;
import dev.coracle.testkit.internal.application.SimulatedInPlaceStateMachine;
import java.time.Duration;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/**
 * Restarts members with in-place state machines under load, and cuts their power at random moments during and after
 * their closes and starts. Each command is sent again after the restart, with the same idempotency key.
 */
public final class CleanRestartScenario {
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final int MEMBERS = 3;
    private static final int ROUNDS = 12;

    private final SplittableRandom random;
    private final SimulatedCluster<Long, Long> cluster;
    private final SimulatedInPlaceStateMachine.Factory machines;
    private long commands;

    private CleanRestartScenario(long seed) {
        random = new SplittableRandom(seed);
        cluster = SimulatedCluster.withFiles(
                seed,
                FileSum::new,
                Codec.int64(),
                Codec.int64(),
                settings -> settings.snapshotEntries(20).catchUpEntries(2));
        machines = TestkitAccess.internals(cluster).keepFilesInPlace(random.split());
        machines.failCloses();
    }

    /**
     * Runs one seed, and returns the number of starts that have reused their files.
     *
     * @throws Violation if a member opens damaged files, or does not apply each command exactly once
     */
    public static long run(long seed) {
        CleanRestartScenario scenario = new CleanRestartScenario(seed);
        try {
            scenario.run();
            return scenario.machines.reused();
        } finally {
            scenario.cluster.close();
        }
    }

    private void run() {
        for (int host = 0; host < MEMBERS; host++) {
            cluster.addHost();
        }
        for (int round = 0; round < ROUNDS; round++) {
            startAll();
            long first = commands;
            commands += 1 + random.nextInt(8);
            for (long number = first; number < commands; number++) {
                var unused = send(number);
            }
            runBriefly();
            restart(random.nextInt(MEMBERS));
            for (long number = first; number < commands; number++) {
                complete(number);
            }
        }
        startAll();
        for (int host = 0; host < MEMBERS; host++) {
            long sum = member(host).read(FileSum::value).join();
            if (sum != commands) {
                throw new Violation(Invariant.STATE_MACHINE_SAFETY, "host " + host + " has the sum " + sum, null);
            }
        }
    }

    private void restart(int host) {
        cluster.close(host);
        if (random.nextInt(4) == 0) {
            runBriefly();
        } else {
            await(() -> !cluster.isUp(host));
        }
        if (cluster.isUp(host) || random.nextBoolean()) {
            cluster.crash(host);
        }
        if (random.nextInt(3) == 0) {
            cluster.startFirst(host, MEMBERS);
            runBriefly();
            cluster.crash(host);
        }
    }

    private void runBriefly() {
        cluster.run(Duration.ofNanos(random.nextLong(1_000L << random.nextInt(8, 19))));
    }

    private CompletableFuture<Long> send(long number) {
        return member(random.nextInt(MEMBERS)).propose(1L, Once.key("command-" + number));
    }

    private void complete(long number) {
        for (int attempt = 0; attempt < 10; attempt++) {
            startAll();
            CompletableFuture<Long> result = send(number);
            await(result::isDone);
            if (!result.isCompletedExceptionally()) {
                return;
            }
        }
        throw new Violation(Invariant.RECOVERY, "command " + number + " keeps failing: " + cluster, null);
    }

    /** Starts the members that are down, including any that a failed {@code close} has stopped. */
    private void startAll() {
        for (int attempt = 0; attempt < 10 && !allRun(); attempt++) {
            for (int host = 0; host < MEMBERS; host++) {
                if (!cluster.isUp(host)) {
                    cluster.startFirst(host, MEMBERS);
                }
            }
            var unused = cluster.runUntil(this::allRun, Duration.ofSeconds(10));
        }
        await(this::allRun);
    }

    private boolean allRun() {
        return cluster.member(0) != null && cluster.member(1) != null && cluster.member(2) != null;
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
