package dev.coracle.scenarios;

import dev.coracle.Codec;
import dev.coracle.EntryInfo;
import dev.coracle.Raft;
import dev.coracle.StateMachine;
import dev.coracle.StopReason;
import dev.coracle.internal.access.FrameworkAccess;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.SimulatedCluster;
import dev.coracle.testkit.TestkitAccess;
import dev.coracle.testkit.Violation;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;

/**
 * Founds a cluster with members of levels 10 and 11, and then upgrades, rolls back, crashes and isolates them. The
 * cluster may require level 11 only if it was founded with it, on request, or after every member's rollback window. A
 * member of level 10 may be refused at its start, but must never be stopped by the log.
 */
public final class LevelRaiseScenario {
    private static final Duration WINDOW = Duration.ofSeconds(12);
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final int STEPS = 12;

    /** The command that needs level 11, and so raises it as {@code cluster require} does. */
    private static final String REQUIRE = "require";

    /** Responds to each command with the level under which it is applied. */
    private static final class LevelReporter implements StateMachine<String, Long> {
        private long commands;

        @Override
        public Long apply(String command) {
            throw new AssertionError("the entry is always passed");
        }

        @Override
        public Long apply(String command, EntryInfo entry) {
            commands++;
            return (long) entry.requiredLevel();
        }

        @Override
        public PinnedState snapshot() {
            byte[] state = Codec.int64().encode(commands);
            return out -> out.write(state);
        }

        @Override
        public void restore(InputStream in) throws IOException {
            commands = Codec.int64().decode(in.readAllBytes());
        }
    }

    private final SplittableRandom random;
    private final SimulatedCluster<String, Long> cluster;
    private final List<Integer> hosts;

    /** When each member that has level 11 was last upgraded. */
    private final Map<Integer, Duration> upgradedAt = new HashMap<>();

    private boolean mayBeRaised;
    private boolean isRequested;

    private LevelRaiseScenario(long seed) {
        random = new SplittableRandom(seed);
        cluster = new SimulatedCluster<>(seed, LevelReporter::new, Codec.utf8(), Codec.int64(), settings -> settings);
        hosts = IntStream.range(0, random.nextInt(4) == 0 ? 1 : 3)
                .map(each -> cluster.addHost())
                .boxed()
                .toList();
        TestkitAccess.internals(cluster).setBuilders((host, machine) -> {
            var builder = Raft.builder(machine, Codec.utf8(), Codec.int64()).rollbackWindow(WINDOW);
            if (upgradedAt.keySet().stream().map(cluster::address).noneMatch(host.address()::equals)) {
                FrameworkAccess.get().claimLevel(builder, 10);
                return builder;
            }
            return FrameworkAccess.get().commandLevel(builder, command -> command.equals(REQUIRE) ? 11 : 0);
        });
    }

    /** Runs one seed, and throws a {@link Violation} if the level is raised too early or too late. */
    public static void run(long seed) {
        LevelRaiseScenario scenario = new LevelRaiseScenario(seed);
        try {
            scenario.run();
        } finally {
            scenario.cluster.close();
        }
    }

    private void run() {
        hosts.stream().filter(host -> random.nextInt(5) < 3).forEach(this::upgrade);
        hosts.forEach(this::start);
        await(() -> hosts.stream().allMatch(host -> cluster.member(host) != null));
        if (upgradedAt.size() == hosts.size()) {
            mayBeRaised = true;
            if (hosts.size() > 1) {
                cluster.kill(anyHost());
            }
            require(levelOfNextCommand() == 11, "a new cluster has applied a command below level 11");
            return;
        }
        require(levelOfNextCommand() < 11, "a cluster with an older founder is at level 11");
        for (int step = 0; step < STEPS; step++) {
            step();
        }
        // No run lasts a whole window, so the time must add up across restarts.
        for (int round = 0; round < 4; round++) {
            for (int host : hosts) {
                restart(host, true);
            }
            cluster.run(WINDOW.dividedBy(3));
        }
        cluster.run(WINDOW.dividedBy(4));
        require(levelOfNextCommand() == 11, "all rollback windows have ended, and the level has not been raised");
    }

    private void step() {
        int host = anyHost();
        Raft<String, Long, ?> member = cluster.member(host);
        if (member != null && upgradedAt.containsKey(host) && random.nextInt(10) == 0) {
            // Let the next fault interrupt the raise.
            isRequested = true;
            var unused = member.propose(REQUIRE);
            cluster.run(Duration.ofMillis(random.nextInt(30)));
        }
        int isolated = anyHost();
        if (random.nextInt(4) == 0) {
            cluster.isolate(isolated);
        }
        restart(anyHost(), random.nextInt(4) > 0);
        cluster.mend();
        cluster.run(Duration.ofMillis(random.nextLong(WINDOW.toMillis() / 2)));
        require(levelOfNextCommand() < 11 || mayBeRaised, "the level was raised within a rollback window");
    }

    private void restart(int host, boolean isUpgraded) {
        noteRightToRaise();
        cluster.crash(host);
        cluster.run(Duration.ofMillis(random.nextInt(1_000)));
        noteRightToRaise();
        if (isUpgraded) {
            upgrade(host);
        } else {
            upgradedAt.remove(host);
        }
        start(host);
        await(() -> cluster.member(host) != null || cluster.startFailure(host) != null);
        if (cluster.member(host) == null) {
            String failure = String.valueOf(cluster.startFailure(host));
            require(!isUpgraded && mayBeRaised && failure.contains("is too old for"), "a start has failed: " + failure);
            restart(host, true);
        }
    }

    private void upgrade(int host) {
        upgradedAt.putIfAbsent(host, cluster.time());
    }

    private void start(int host) {
        cluster.startFirst(host, hosts.size());
    }

    private void noteRightToRaise() {
        // The members' clocks may run slightly fast.
        Duration latest = cluster.time().minus(WINDOW.multipliedBy(9).dividedBy(10));
        mayBeRaised |= upgradedAt.size() == hosts.size()
                && (isRequested || upgradedAt.values().stream().allMatch(time -> time.compareTo(latest) <= 0));
    }

    private long levelOfNextCommand() {
        Duration end = cluster.time().plus(PATIENCE);
        while (cluster.time().compareTo(end) < 0) {
            Raft<String, Long, ?> member = cluster.member(anyHost());
            CompletableFuture<Long> level = member == null ? null : member.propose("");
            await(() -> level == null || level.isDone());
            for (int host : hosts) {
                StopReason reason = cluster.stopReason(host);
                require(reason == null || reason.kind() != StopReason.Kind.FAILED, "a member has stopped: " + reason);
            }
            if (level != null && !level.isCompletedExceptionally()) {
                noteRightToRaise();
                return level.join();
            }
            cluster.run(SimulatedCluster.TICK);
        }
        throw new Violation(Invariant.MAJORITY_SERVES, "no command has succeeded: " + cluster, null);
    }

    private int anyHost() {
        return random.nextInt(hosts.size());
    }

    private static void require(boolean condition, String text) {
        if (!condition) {
            throw new Violation(Invariant.VERSIONS_SUFFICE, text, null);
        }
    }

    private void await(BooleanSupplier condition) {
        if (!cluster.runUntil(condition, PATIENCE)) {
            throw new Violation(Invariant.RECOVERY, "the cluster has not recovered: " + cluster, null);
        }
    }
}
