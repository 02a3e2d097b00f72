package dev.coracle.testkit.internal.run;

import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.SeedReport;
import dev.coracle.testkit.Violation;
import dev.coracle.testkit.internal.base.Plan;
import dev.coracle.testkit.internal.base.Timing;
import dev.coracle.testkit.internal.operations.Business;
import dev.coracle.testkit.internal.operations.Course;
import dev.coracle.testkit.internal.operations.Operation;
import dev.coracle.testkit.internal.operations.Site;
import dev.coracle.testkit.internal.world.Processes;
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
 * application is running. The operation numbers in a {@code Plan} refer to these administrative operations here, not to
 * client requests.
 */
public final class OperationsRun implements SeedRun {
    private static final int ROUNDS = 2;
    private static final int STEPS = 8;

    /**
     * The number of operation types that are chosen for one run. With only a few types, a run is likely to execute each
     * pair of types concurrently, including two operations of the same type.
     */
    private static final int KINDS = 5;

    private final long seed;
    private final Plan plan;
    private final SplittableRandom random;
    private final Processes processes;
    private final SimulatedSite site;
    private final Course course;

    /** Creates the application of one run. */
    public interface Businesses {
        Business open(Site site, SplittableRandom random);
    }

    public OperationsRun(long seed, Options options, Businesses businesses) {
        this.seed = seed;
        plan = options.plan();
        random = new SplittableRandom(seed);
        processes = new Processes(random.nextLong());
        if (options.diary() != null) {
            processes.setDiary(options.diary());
        }
        site = new SimulatedSite(processes, options, random.split());
        course = new Course(site, businesses.open(site, random.split()));
    }

    @Override
    public SeedReport run() {
        List<Operation> kinds = new ArrayList<>(List.of(Operation.CREATE, Operation.BACKUP));
        // Choose one operation type by the seed's remainder instead of randomly, so that a series of consecutive seeds
        // covers every type.
        kinds.add(Operation.values()[Math.floorMod(seed, Operation.values().length)]);
        for (int kind = 1; kind < KINDS; kind++) {
            kinds.add(Operation.values()[random.nextInt(Operation.values().length)]);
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
        RunSteps.require(
                Invariant.EVERY_REQUEST_ENDS,
                processes.runUntilDone(end, Timing.RECOVERY_LIMIT.multipliedBy(5)),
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
                processes.network().lost());
    }

    private List<Course.Step> stepsOf(int round, List<Operation> kinds) {
        List<Course.Step> steps = new ArrayList<>();
        for (int number = round * STEPS; number < (round + 1) * STEPS; number++) {
            Course.Step step = new Course.Step(kinds.get(random.nextInt(kinds.size())), random.nextLong());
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
        return course.performed().stream().map(Operation::name).collect(Collectors.toSet());
    }

    @Override
    public void close() {
        processes.close();
    }
}
