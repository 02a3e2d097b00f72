package dev.coracle.entities.simulation;

import dev.coracle.entities.internal.shard.InMemoryShard;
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
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;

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
                    (site, random) -> new EntityBank(site, InMemoryShard::new, random, seen))) {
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
}
