package dev.coracle.cli.bank.entities;

import dev.coracle.entities.internal.shard.MapShard;
import dev.coracle.testkit.Fault;
import dev.coracle.testkit.SeedReport;
import dev.coracle.testkit.Violation;
import dev.coracle.testkit.internal.base.MutedLogs;
import dev.coracle.testkit.internal.base.Plan;
import dev.coracle.testkit.internal.operations.Operation;
import dev.coracle.testkit.internal.run.OperationsRun;
import dev.coracle.testkit.internal.run.SeedRun;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.LongUnaryOperator;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/** Runs seeds of the {@link EntityBank} in simulated time. */
public final class EntitySeeds {
    private EntitySeeds() {}

    /** With {@code -Dcoracle.trace}, it prints a diary and the hosts' logs. */
    static SeedReport run(long seed, Set<String> seen) {
        Consumer<String> diary = Boolean.getBoolean("coracle.trace") ? System.out::println : null;
        Supplier<SeedReport> whole = () -> {
            try (OperationsRun run = new OperationsRun(
                    seed,
                    new SeedRun.Options(EnumSet.allOf(Fault.class), 0, Plan.ALL, diary),
                    (site, random) -> new EntityBank(site, MapShard::new, random, seen))) {
                SeedReport report = run.run();
                seen.addAll(run.callsDuringFaults());
                return report;
            }
        };
        return diary == null ? MutedLogs.during(whole) : whole.get();
    }

    /** Empty if the seed passes. */
    public static String failureOf(long seed) {
        try {
            run(seed, new HashSet<>());
            return "";
        } catch (Violation violation) {
            return violation.invariant() + ": " + violation.getMessage();
        }
    }

    /** The first seed from a given one on that has an operation among its kinds for certain. */
    static long seedWith(Operation operation, long from) {
        return from + Math.floorMod(operation.ordinal() - from, Operation.values().length);
    }

    /** Takes the first seed, the number of seeds, and optionally an {@link Operation} that all must have. Uses all cores, and goes on after a failure. */
    public static void main(String[] arguments) {
        int count = Integer.parseInt(arguments[1]);
        LongUnaryOperator next = from -> arguments.length > 2 ? seedWith(Operation.valueOf(arguments[2]), from) : from;
        Queue<Long> seeds = LongStream.iterate(
                        next.applyAsLong(Long.parseLong(arguments[0])), seed -> next.applyAsLong(seed + 1))
                .limit(count)
                .boxed()
                .collect(Collectors.toCollection(ConcurrentLinkedQueue::new));
        Set<Long> failed = new ConcurrentSkipListSet<>();
        AtomicInteger done = new AtomicInteger();
        Runnable work = () -> {
            for (Long seed = seeds.poll(); seed != null; seed = seeds.poll()) {
                String outcome;
                try {
                    SeedReport report = run(seed, new HashSet<>());
                    outcome = "passes: " + report.operations() + " requests, " + report.events() + " events, trace "
                            + Long.toHexString(report.trace());
                } catch (RuntimeException | AssertionError e) {
                    failed.add(seed);
                    outcome = "FAILS: " + e;
                    if (count == 1) {
                        e.printStackTrace();
                    }
                }
                System.out.println(done.incrementAndGet() + "/" + count + " seed " + seed + " " + outcome);
            }
        };
        CompletableFuture.allOf(IntStream.range(0, Runtime.getRuntime().availableProcessors())
                        .mapToObj(core -> CompletableFuture.runAsync(work, task -> new Thread(task).start()))
                        .toArray(CompletableFuture<?>[]::new))
                .join();
        System.out.println(failed.size() + " of " + count + " seeds have failed: " + failed);
        System.exit(failed.isEmpty() ? 0 : 1);
    }
}
