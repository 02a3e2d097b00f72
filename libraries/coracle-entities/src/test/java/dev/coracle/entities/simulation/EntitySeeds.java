package dev.coracle.entities.simulation;

import dev.coracle.entities.internal.shard.InMemoryShard;
import dev.coracle.scenarios.operations.AdminOperationType;
import dev.coracle.scenarios.run.AdminOperationsSimulation;
import dev.coracle.testkit.Fault;
import dev.coracle.testkit.SeedReport;
import dev.coracle.testkit.Violation;
import dev.coracle.testkit.internal.base.FaultAndOperationFilter;
import dev.coracle.testkit.internal.base.LogOutputSuppressor;
import dev.coracle.testkit.internal.run.SeededSimulationRun;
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
            try (AdminOperationsSimulation run = new AdminOperationsSimulation(
                    seed,
                    new SeededSimulationRun.Options(EnumSet.allOf(Fault.class), 0, FaultAndOperationFilter.ALL, diary),
                    (site, random) -> new EntityBank(site, InMemoryShard::new, random, seen))) {
                SeedReport report = run.run();
                seen.addAll(run.callsDuringFaults());
                return report;
            }
        };
        return diary == null ? LogOutputSuppressor.during(whole) : whole.get();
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
    static long seedWith(AdminOperationType operation, long from) {
        return from + Math.floorMod(operation.ordinal() - from, AdminOperationType.values().length);
    }
}
