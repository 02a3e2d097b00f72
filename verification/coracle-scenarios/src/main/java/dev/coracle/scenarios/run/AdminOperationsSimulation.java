package dev.coracle.scenarios.run;

import dev.coracle.scenarios.operations.AdminOperationType;
import dev.coracle.scenarios.operations.AdminScenarioRunner;
import dev.coracle.scenarios.operations.ApplicationUnderTest;
import dev.coracle.scenarios.operations.TestClusterMachines;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.SeedReport;
import dev.coracle.testkit.Violation;
import dev.coracle.testkit.internal.base.FaultAndOperationFilter;
import dev.coracle.testkit.internal.base.SimulationTimeouts;
import dev.coracle.testkit.internal.run.CommonSimulationSteps;
import dev.coracle.testkit.internal.run.SeededSimulationRun;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * A simulation run, for one seed, in which an operator performs the documented administrative operations while an
 * application is running. In this run, a {@code FaultAndOperationFilter} selects administrative operations instead of
 * client requests.
 *
 * <p>Half of the incompatible releases keep their application version, and get new replicas through a new volume, or
 * through repairs and moves. Those replicas must not become ready if their effects contradict the log. A third of the
 * deletions follow a returned message whose receipt was lost.
 */
public final class AdminOperationsSimulation implements SeededSimulationRun {
    private static final int ROUNDS = 2;
    private static final int STEPS = 8;

    /**
     * The number of different types of administrative operation in one run. It is small so that every pair of the
     * chosen types, including a type paired with itself, is likely to run concurrently.
     */
    private static final int KINDS = 5;

    private final long seed;
    private final FaultAndOperationFilter plan;
    private final SplittableRandom random;
    private final SimulationEnvironment processes;
    private final SimulatedHostInfrastructure site;
    private final AdminScenarioRunner course;

    /** Creates the application of one run. */
    public interface Businesses {
        ApplicationUnderTest open(TestClusterMachines site, SplittableRandom random);
    }

    public AdminOperationsSimulation(long seed, Options options, Businesses businesses) {
        this.seed = seed;
        plan = options.plan();
        random = new SplittableRandom(seed);
        processes = new SimulationEnvironment(random.nextLong());
        if (options.diary() != null) {
            processes.setDiary(options.diary());
        }
        site = new SimulatedHostInfrastructure(processes, options, random.split());
        course = new AdminScenarioRunner(site, businesses.open(site, random.split()));
    }

    @Override
    public SeedReport run() {
        List<AdminOperationType> kinds = new ArrayList<>(List.of(AdminOperationType.CREATE, AdminOperationType.BACKUP));
        // Choose one operation type as the seed modulo the number of types, so that consecutive seeds cover every type.
        kinds.add(AdminOperationType.values()[Math.floorMod(seed, AdminOperationType.values().length)]);
        for (int kind = 1; kind < KINDS; kind++) {
            kinds.add(AdminOperationType.values()[random.nextInt(AdminOperationType.values().length)]);
        }
        CompletableFuture<Optional<Violation>> end = new CompletableFuture<>();
        site.spawn(() -> {
            try {
                course.begin(random.split());
                IntStream.range(0, ROUNDS).forEach(round -> course.round(stepsOf(round, kinds)));
                end.complete(Optional.empty());
            } catch (Violation violation) {
                end.complete(Optional.of(violation));
            }
        });
        CommonSimulationSteps.require(
                Invariant.EVERY_REQUEST_ENDS,
                processes.runUntilDone(end, SimulationTimeouts.RECOVERY_LIMIT.multipliedBy(5)),
                "an operation does not end");
        end.join().ifPresent(violation -> {
            throw violation;
        });
        return new SeedReport(
                seed,
                processes.network().trace(),
                processes.time(),
                processes.happened(),
                0,
                site.injected(),
                course.requests(),
                course.answeredRequests(),
                0,
                0,
                processes.network().lost(),
                SeedReport.Checkpoints.NONE);
    }

    private List<AdminScenarioRunner.Step> stepsOf(int round, List<AdminOperationType> kinds) {
        List<AdminScenarioRunner.Step> steps = new ArrayList<>();
        for (int number = round * STEPS; number < (round + 1) * STEPS; number++) {
            AdminScenarioRunner.Step step =
                    new AdminScenarioRunner.Step(kinds.get(random.nextInt(kinds.size())), random.nextLong());
            if (plan.hasOperation(number)) {
                site.note("operation " + number + " is " + step.operation());
                steps.add(step);
            }
        }
        return steps;
    }

    @Override
    public BitSet injectedNumbers() {
        return site.injectedNumbers();
    }

    @Override
    public int operations() {
        return ROUNDS * STEPS;
    }

    @Override
    public Set<String> callsDuringFaults() {
        return course.performed().stream().map(AdminOperationType::name).collect(Collectors.toSet());
    }

    @Override
    public void close() {
        processes.close();
    }
}
