package dev.coracle.testkit;

import dev.coracle.StateMachine;
import dev.coracle.testkit.internal.application.RegisterWorkload;
import dev.coracle.testkit.internal.base.DeltaDebugging;
import dev.coracle.testkit.internal.base.MutedLogs;
import dev.coracle.testkit.internal.base.Plan;
import dev.coracle.testkit.internal.base.Timing;
import dev.coracle.testkit.internal.run.SeedRun;
import dev.coracle.testkit.internal.run.StoreRun;
import dev.coracle.testkit.internal.run.WorkloadRun;
import java.time.Duration;
import java.util.BitSet;
import java.util.EnumSet;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A cluster under every fault, from one number: its size and settings, what its clients ask, what is done to it, and
 * when. After about five hundred actions of its clients all faults end, and within {@link #CALM} the cluster must be
 * whole again: with a leader, every member running and caught up, the last queries answered by every member, all states
 * alike, and a history of its clients that is linearizable.
 *
 * <p>Immutable, and free to be used by several threads at once if its workloads are independent of each other.
 *
 * @param <C> the commands
 * @param <R> the results
 * @param <S> the state machine
 */
public final class Simulation<C, R extends @Nullable Object, S extends StateMachine<C, R>> {
    /** How long a cluster has to recover when all faults have ended. */
    public static final Duration CALM = Timing.RECOVERY_LIMIT;

    private final SeedRun.Factory worlds;
    private final Set<Fault> faults;
    private final int hosts;
    private final Plan plan;
    private final @Nullable Consumer<String> diary;

    private Simulation(
            SeedRun.Factory worlds, Set<Fault> faults, int hosts, Plan plan, @Nullable Consumer<String> diary) {
        this.plan = plan;
        this.worlds = worlds;
        this.faults = faults;
        this.hosts = hosts;
        this.diary = diary;
    }

    /**
     * With all faults, and as many hosts at first as the seed wants.
     *
     * @param workloads makes the workload of a seed
     */
    public static <C, R extends @Nullable Object, S extends StateMachine<C, R>> Simulation<C, R, S> of(
            Supplier<? extends Workload<C, R, S>> workloads) {
        return new Simulation<>(
                (seed, options) -> new WorkloadRun<>(workloads.get(), seed, options, false),
                EnumSet.allOf(Fault.class),
                0,
                Plan.ALL,
                null);
    }

    /** The same with a workload of this module: a store of registers and lists. */
    public static Simulation<?, ?, ?> ofRegisters() {
        return of(RegisterWorkload::new);
    }

    /**
     * The same with the registers in a {@link dev.coracle.DiskStateMachine} on the simulated disks, fewer actions, and
     * the faults of checkpoints. A quarter of the seeds begin on the heap and move to the disk by a rolling upgrade.
     */
    public static Simulation<?, ?, ?> ofRegistersOnDisk() {
        // A leader sends a checkpoint only for more log than the state is large, so the commands are padded.
        return new Simulation<>(
                (seed, options) -> new WorkloadRun<>(new RegisterWorkload(500), seed, options, true),
                EnumSet.allOf(Fault.class),
                0,
                Plan.ALL,
                null);
    }

    /**
     * The same as {@link #ofRegisters}.
     *
     * @deprecated it has nothing to do with {@code coracle-store}, which {@link #ofSharedStructures} simulates
     */
    @Deprecated
    @SuppressWarnings("InlineMeSuggester") // The annotation would be a dependency.
    public static Simulation<?, ?, ?> ofStore() {
        return ofRegisters();
    }

    /**
     * The same with the members of a {@link dev.coracle.store.Store}, and processes that use its locks, elections, maps and
     * counters. These processes suffer faults too, which are numbered among the operations.
     */
    public static Simulation<?, ?, ?> ofSharedStructures() {
        return new Simulation<>(StoreRun::new, EnumSet.allOf(Fault.class), 0, Plan.ALL, null);
    }

    /** The same with these faults alone, of which each seed has some. */
    public Simulation<C, R, S> faults(Set<Fault> chosen) {
        return new Simulation<>(worlds, Set.copyOf(chosen), hosts, plan, diary);
    }

    /** The same with so many hosts at first: 1 to 9, or 0 for as many as the seed wants. */
    public Simulation<C, R, S> hosts(int count) {
        if (count < 0 || count > 9) {
            throw new IllegalArgumentException("hosts: " + count + " must be from 0 to 9");
        }
        return new Simulation<>(worlds, faults, count, plan, diary);
    }

    /**
     * The same with some of the faults and operations that a seed has, by the numbers that {@link #diary} and {@link
     * #shrink} tell: texts like {@code 3,7-9}, or {@code all}.
     */
    public Simulation<C, R, S> only(String faultNumbers, String operationNumbers) {
        Plan chosen = new Plan(Plan.parse("faults", faultNumbers), Plan.parse("operations", operationNumbers));
        return new Simulation<>(worlds, faults, hosts, chosen, diary);
    }

    /** The same, with a line for each event. The members' logs, which are otherwise muted under Logback, appear too. */
    public Simulation<C, R, S> diary(Consumer<String> lines) {
        return new Simulation<>(worlds, faults, hosts, plan, lines);
    }

    /**
     * Runs the world of a seed.
     *
     * @throws Violation that names the seed and what was wrong
     */
    public SeedReport run(long seed) {
        return run(seed, calls -> {});
    }

    /** The same; {@code calls} gets the names of the public calls that were made while the faults lasted. */
    SeedReport run(long seed, Consumer<Set<String>> calls) {
        return quietly(() -> {
            SeedRun world = open(seed, plan, diary);
            SeedReport report = run(seed, world);
            calls.accept(world.callsDuringFaults());
            return report;
        });
    }

    private SeedRun open(long seed, Plan chosen, @Nullable Consumer<String> lines) {
        // In the order of their declaration, whatever set they came in.
        Set<Fault> ordered = EnumSet.noneOf(Fault.class);
        ordered.addAll(faults);
        return worlds.open(seed, new SeedRun.Options(ordered, hosts, chosen, lines));
    }

    private <T> T quietly(Supplier<T> runs) {
        return diary == null ? MutedLogs.during(runs) : runs.get();
    }

    /**
     * Looks for as few faults and operations of a failing seed as break the same invariant, one kind after the other.
     *
     * @param runs how often the seed may be run
     * @throws IllegalArgumentException if the seed does not fail
     */
    public Shrunk shrink(long seed, int runs) {
        return quietly(() -> minimize(seed, runs));
    }

    private Shrunk minimize(long seed, int runs) {
        int[] left = {runs - 1};
        SeedRun whole = open(seed, plan, null);
        Violation[] found = {violationOf(seed, whole)};
        if (found[0] == null) {
            throw new IllegalArgumentException("seed " + seed + " does not fail");
        }
        BitSet operations = plan.operations() == null
                ? new BitSet()
                : (BitSet) plan.operations().clone();
        if (plan.operations() == null) {
            operations.set(0, whole.operations());
        }
        BitSet[] least = {(BitSet) whole.injectedNumbers().clone(), operations};
        Invariant broken = found[0].invariant();
        for (int kind = 0; kind < least.length; kind++) {
            int reduced = kind;
            least[kind] = DeltaDebugging.minimize(least[kind], subset -> {
                if (left[0]-- <= 0) {
                    return false;
                }
                Plan smaller = reduced == 0 ? new Plan(subset, least[1]) : new Plan(least[0], subset);
                Violation violation = violationOf(seed, open(seed, smaller, null));
                if (violation != null && violation.invariant() == broken) {
                    found[0] = violation;
                    return true;
                }
                return false;
            });
        }
        return new Shrunk(
                found[0],
                Plan.format(least[0]),
                least[0].cardinality(),
                Plan.format(least[1]),
                least[1].cardinality(),
                runs - Math.max(0, left[0]));
    }

    private @Nullable Violation violationOf(long seed, SeedRun world) {
        try {
            run(seed, world);
            return null;
        } catch (Violation violation) {
            return violation;
        }
    }

    private SeedReport run(long seed, SeedRun world) {
        try {
            return world.run();
        } catch (Violation broken) {
            throw new Violation(
                    broken.invariant(),
                    "seed " + seed + ": " + broken.invariant() + ": " + broken.getMessage(),
                    broken,
                    broken.picture().orElse(null));
        } catch (RuntimeException | Error broken) {
            throw new Violation(Invariant.SIMULATION, "seed " + seed + ": " + broken, broken);
        } finally {
            world.close();
        }
    }
}
