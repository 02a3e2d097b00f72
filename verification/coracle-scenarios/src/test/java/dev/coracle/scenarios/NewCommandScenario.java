package dev.coracle.scenarios;

import dev.coracle.Codec;
import dev.coracle.Raft;
import dev.coracle.RaftException;
import dev.coracle.ValueStateMachine;
import dev.coracle.effects.Once;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.SimulatedCluster;
import dev.coracle.testkit.TestkitAccess;
import dev.coracle.testkit.Violation;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/**
 * Upgrades, rolls back and crashes one member at a time, while upgraded members propose commands that only their
 * release can decode. No such command may enter the log while a member runs the old release, and no other one may wait.
 */
public final class NewCommandScenario {
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final int MEMBERS = 3;
    private static final int RESTARTS = 6;

    sealed interface Old {
        enum Unit {
            PIECE
        }

        record Add(long count, Unit unit) implements Old {}
    }

    sealed interface New {
        enum Unit {
            PIECE,
            DOZEN
        }

        record Add(long count, Unit unit, String note) implements New {}

        record Clear() implements New {}
    }

    private static final Codec<Old> OLD = Codec.records(Old.class);
    private static final Codec<New> NEW = Codec.records(New.class);

    /** The commands with a new subtype, constant or field. */
    private static final List<New> UNKNOWN =
            List.of(new New.Clear(), new New.Add(1, New.Unit.DOZEN, null), new New.Add(1, New.Unit.PIECE, "urgent"));

    private final SplittableRandom random;
    private final SimulatedCluster<Object, Long> cluster;
    private final Set<Integer> upgraded = new HashSet<>();

    @SuppressWarnings("unchecked") // Each member is given only the commands of its own release.
    private NewCommandScenario(long seed) {
        random = new SplittableRandom(seed);
        cluster = new SimulatedCluster<>(
                seed,
                () -> new ValueStateMachine<Object, Long, Long>(
                        0L, Codec.int64(), (count, command) -> new ValueStateMachine.Next<>(count + 1, count)),
                Codec.of(
                        command -> command instanceof Old old ? OLD.encode(old) : NEW.encode((New) command),
                        NEW::decode),
                Codec.int64(),
                settings -> settings);
        TestkitAccess.internals(cluster).setBuilders((host, machine) -> {
            Codec<?> codec = upgraded.stream().map(cluster::address).anyMatch(host.address()::equals) ? NEW : OLD;
            return Raft.builder(machine, (Codec<Object>) codec, Codec.int64());
        });
    }

    /** Runs one seed, and throws a {@link Violation} if a command is accepted or refused wrongly. */
    public static void run(long seed) {
        NewCommandScenario scenario = new NewCommandScenario(seed);
        try {
            scenario.run();
        } finally {
            scenario.cluster.close();
        }
    }

    private void run() {
        for (int host = 0; host < MEMBERS; host++) {
            cluster.addHost();
        }
        for (int host = 0; host < MEMBERS; host++) {
            cluster.startFirst(host, MEMBERS);
        }
        awaitMembers();
        for (int i = 0; i < RESTARTS; i++) {
            int host = random.nextInt(MEMBERS);
            cluster.kill(host);
            proposeOnAll();
            upgraded.remove(host);
            if (upgraded.size() < MEMBERS - 1 && random.nextInt(4) > 0) {
                upgraded.add(host);
            }
            cluster.startFirst(host, MEMBERS);
            awaitMembers();
            proposeOnAll();
        }
        for (int host = 0; host < MEMBERS; host++) {
            if (upgraded.add(host)) {
                cluster.kill(host);
                cluster.startFirst(host, MEMBERS);
                awaitMembers();
            }
        }
        UNKNOWN.forEach(command -> requireApplied(random.nextInt(MEMBERS), command));
    }

    private void proposeOnAll() {
        for (int host = 0; host < MEMBERS; host++) {
            if (!cluster.isUp(host)) {
                continue;
            }
            if (upgraded.contains(host)) {
                requireApplied(host, new New.Add(1, New.Unit.PIECE, null));
                requireRefused(host, UNKNOWN.get(random.nextInt(UNKNOWN.size())));
            } else {
                requireApplied(host, new Old.Add(1, Old.Unit.PIECE));
            }
        }
    }

    private void requireApplied(int host, Object command) {
        // The key makes the member repeat a command that a dead leader has lost.
        CompletableFuture<Long> result = member(host).propose(command, Once.key("k" + random.nextLong()), PATIENCE);
        await(result::isDone);
        if (result.isCompletedExceptionally()) {
            throw new Violation(Invariant.MAJORITY_SERVES, command + " has failed: " + failureOf(result), null);
        }
    }

    private void requireRefused(int host, New command) {
        CompletableFuture<Long> result = member(host).propose(command);
        await(result::isDone);
        if (!result.isCompletedExceptionally()) {
            throw new Violation(Invariant.VERSIONS_SUFFICE, command + " was accepted despite an old member", null);
        }
        RaftException failure = failureOf(result);
        if (failure.certainty() != RaftException.Certainty.RETRY) {
            throw new Violation(Invariant.VERSIONS_SUFFICE, command + " was not refused retryably: " + failure, null);
        }
    }

    private static RaftException failureOf(CompletableFuture<?> result) {
        return RaftException.of(result.handle((value, failure) -> failure).join());
    }

    private Raft<Object, Long, ?> member(int host) {
        return Objects.requireNonNull(cluster.member(host));
    }

    private void awaitMembers() {
        for (int host = 0; host < MEMBERS; host++) {
            int awaited = host;
            await(() ->
                    cluster.member(awaited) != null && member(awaited).leader().isPresent());
        }
        // Like a rolling release, leave some time between two restarts.
        cluster.run(Duration.ofSeconds(1));
    }

    private void await(BooleanSupplier condition) {
        if (!cluster.runUntil(condition, PATIENCE.multipliedBy(2))) {
            throw new Violation(Invariant.RECOVERY, "the cluster has not recovered: " + cluster, null);
        }
    }
}
