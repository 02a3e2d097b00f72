package dev.coracle.cli.bank.entities;

import dev.coracle.entities.internal.shard.MapShard;
import dev.coracle.testkit.Fault;
import dev.coracle.testkit.SeedReport;
import dev.coracle.testkit.Violation;
import dev.coracle.testkit.internal.base.MutedLogs;
import dev.coracle.testkit.internal.base.Plan;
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

    /** Takes the first seed and the number of seeds, and goes on after a failure. */
    public static void main(String[] arguments) {
        long first = Long.parseLong(arguments[0]);
        long count = Long.parseLong(arguments[1]);
        int failed = 0;
        for (long seed = first; seed < first + count; seed++) {
            try {
                SeedReport report = run(seed, new HashSet<>());
                System.out.println("seed " + seed + " passes: " + report.operations() + " requests, " + report.events()
                        + " events, trace " + Long.toHexString(report.trace()));
            } catch (RuntimeException | AssertionError e) {
                failed++;
                System.out.println("seed " + seed + " FAILS: " + e);
                if (count == 1) {
                    throw e;
                }
            }
        }
        System.out.println(failed + " of " + count + " seeds have failed");
        System.exit(failed == 0 ? 0 : 1);
    }
}
