package dev.coracle.scenarios;

import dev.coracle.Codec;
import dev.coracle.CommandRefusedException;
import dev.coracle.Member;
import dev.coracle.Raft;
import dev.coracle.StartException;
import dev.coracle.ValueStateMachine;
import dev.coracle.effects.Once;
import dev.coracle.internal.access.FrameworkAccess;
import dev.coracle.node.StorageException;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.Violation;
import dev.coracle.testkit.internal.world.SimProcess;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;

/**
 * Deploys releases with a stricter or a more lenient limit for deposits on some or all members, and rolls them back.
 * No member may serve a balance other than the acknowledged one, and each rollback must restore all members.
 */
public final class ChangedRuleScenario {
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final int ROUNDS = 4;
    private static final long LIMIT = 1000;
    private static final List<Long> WRONG_LIMITS = List.of(100L, 10_000L);
    private static final List<Long> DEPOSITS = List.of(1L, 500L, 5000L);

    private static final class Balance extends ValueStateMachine<Long, Long, Long> {
        Balance(long limit) {
            super(0L, Codec.int64(), (sum, cents) -> {
                if (cents > limit) {
                    throw new CommandRefusedException("at most " + limit);
                }
                return new Next<>(sum + cents, sum + cents);
            });
        }
    }

    private final SplittableRandom random;
    private final int members;
    private final int snapshotEntries;

    /** Has no checks of its own, which would report that the state machines differ. */
    private final SimulationEnvironment cluster;

    private final Map<Integer, Raft<Long, Long, Balance>> running = new TreeMap<>();

    /** The limits of the members that run a wrong release. */
    private final Map<Integer, Long> wrongLimits = new TreeMap<>();

    private long acknowledged;

    private ChangedRuleScenario(long seed) {
        random = new SplittableRandom(seed);
        members = random.nextInt(4) == 0 ? 1 : 3;
        snapshotEntries = random.nextBoolean() ? 3 : 1000;
        cluster = new SimulationEnvironment(seed);
    }

    /** Runs one seed, and throws a {@link Violation} if a changed rule goes unnoticed or does lasting harm. */
    public static void run(long seed) {
        ChangedRuleScenario scenario = new ChangedRuleScenario(seed);
        try {
            scenario.run();
        } finally {
            scenario.cluster.close();
        }
    }

    private void run() {
        IntStream.range(0, members)
                .forEach(host -> cluster.host(cluster.addHost()).synchronizeCalendar());
        startAll();
        for (int round = 0; round < ROUNDS; round++) {
            long limit = WRONG_LIMITS.get(random.nextInt(WRONG_LIMITS.size()));
            if (members > 1 && random.nextBoolean()) {
                changeFollowers(limit);
            } else {
                changeAll(limit);
            }
            shuffledHosts().forEach(host -> check(host, false));
            List<Integer> changed =
                    shuffledHosts().stream().filter(wrongLimits::containsKey).toList();
            changed.forEach(random.nextBoolean() ? this::close : cluster::crash);
            wrongLimits.clear();
            startAll();
            shuffledHosts().forEach(host -> check(host, true));
        }
        if (members > 1) {
            snapshotWithoutLeader();
        }
    }

    /** Cuts a follower off before the record of an outcome that differs, and lets it restart from a snapshot. */
    private void snapshotWithoutLeader() {
        int follower = (leader() + 1) % members;
        await(member(follower).snapshot()::isDone);
        close(follower);
        wrongLimits.put(follower, WRONG_LIMITS.get(0));
        startAll();
        Raft<Long, Long, ?> leader = member(leader());
        await(leader.propose(LIMIT)::isDone);
        acknowledged += LIMIT;
        long index = leader.status().applied();
        await(() -> member(follower).status().applied() >= index);
        cluster.isolate(follower);
        await(() -> member(follower).leader().isEmpty());
        await(member(follower).snapshot()::isDone);
        cluster.crash(follower);
        cluster.mend();
        wrongLimits.clear();
        startAll();
        shuffledHosts().forEach(host -> check(host, host != follower));
    }

    /** Lets the followers outnumber the correct leader, which must keep serving with their votes. */
    private void changeFollowers(long limit) {
        int leader = leader();
        for (int host : shuffledHosts()) {
            if (host != leader) {
                close(host);
                wrongLimits.put(host, limit);
                startAll();
                if (leader() != leader) {
                    return;
                }
                if (random.nextBoolean()) {
                    cluster.pause(host, Duration.ofMillis(random.nextInt(1, 200)));
                }
                deposit();
                cluster.run(Duration.ofSeconds(1));
            }
        }
    }

    /** Stops all members right after a response, or cuts their power a little later. */
    private void changeAll(long limit) {
        deposit();
        switch (random.nextInt(3)) {
            case 0 -> shuffledHosts().forEach(this::close);
            case 1 -> {
                shuffledHosts().forEach(this::beginClose);
                await(() -> IntStream.range(0, members).noneMatch(cluster::isUp));
            }
            default -> {
                cluster.run(Duration.ofMillis(500));
                shuffledHosts().forEach(cluster::crash);
            }
        }
        shuffledHosts().forEach(host -> wrongLimits.put(host, limit));
        startAll();
    }

    private void deposit() {
        Raft<Long, Long, ?> leader = member(leader());
        for (int left = random.nextInt(1, 12); left > 0; left--) {
            long cents = DEPOSITS.get(random.nextInt(DEPOSITS.size()));
            CompletableFuture<Long> result = random.nextBoolean()
                    ? leader.propose(cents)
                    : leader.propose(cents, Once.key("k" + random.nextLong()));
            await(result::isDone);
            if (result.isCompletedExceptionally() != cents > LIMIT) {
                throw new Violation(Invariant.MAJORITY_SERVES, "a deposit of " + cents + " ends with " + result, null);
            }
            acknowledged += cents > LIMIT ? 0 : cents;
        }
    }

    private void check(int host, boolean mustServe) {
        CompletableFuture<Long> read = member(host).read(Balance::value);
        await(read::isDone);
        if (read.isCompletedExceptionally() ? mustServe : read.join() != acknowledged) {
            Object found = read.handle((sum, failure) -> failure == null ? sum : failure)
                    .join();
            throw new Violation(
                    Invariant.OUTCOMES_LAST, "deposits of " + acknowledged + " leave " + found + " on " + host, null);
        }
    }

    private List<Integer> shuffledHosts() {
        List<Integer> hosts = new ArrayList<>();
        IntStream.range(0, members).forEach(host -> hosts.add(random.nextInt(host + 1), host));
        return hosts;
    }

    private void beginClose(int host) {
        cluster.process(host).start(() -> {
            member(host).close();
            cluster.after(Duration.ZERO, () -> cluster.kill(host));
        });
    }

    private void close(int host) {
        beginClose(host);
        await(() -> !cluster.isUp(host));
    }

    private void startAll() {
        IntStream.range(0, members).filter(host -> !cluster.isUp(host)).forEach(this::start);
        await(() -> running.size() == members);
        // This is long enough for a member that differs to be elected as a last resort.
        cluster.run(Duration.ofSeconds(8));
    }

    private void start(int host) {
        var builder = Raft.builder(new Balance(wrongLimits.getOrDefault(host, LIMIT)), Codec.int64(), Codec.int64())
                .raftAddress(cluster.address(host))
                .members(IntStream.range(0, members)
                        .mapToObj(each -> Member.voter(each + 1, cluster.address(each)))
                        .toList())
                .dataDirectory(Path.of("/data"))
                .segmentBytes(1 << 18)
                .snapshotEntries(snapshotEntries);
        running.remove(host);
        SimProcess process = cluster.boot(cluster.host(host));
        process.start(() -> {
            try {
                running.put(host, FrameworkAccess.get().start(builder, process.world()));
            } catch (StartException | StorageException e) {
                cluster.violated(Invariant.RECOVERY, "host " + host + " does not start", e);
            }
        });
    }

    /** Returns the host of the member that leads, or -1. */
    private int leader() {
        return IntStream.range(0, members)
                .filter(host -> member(host).isLeader())
                .findFirst()
                .orElse(-1);
    }

    private Raft<Long, Long, Balance> member(int host) {
        return Objects.requireNonNull(running.get(host));
    }

    private void await(BooleanSupplier condition) {
        if (!cluster.runUntil(condition, PATIENCE)) {
            throw new Violation(Invariant.RECOVERY, "the cluster has not recovered", null);
        }
    }
}
