package dev.coracle.lab.bank;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.entities.internal.shard.ShardAccess;
import dev.coracle.entities.simulation.EntityBank;
import dev.coracle.scenarios.bank.InMemoryAccount;
import dev.coracle.scenarios.bank.SimulatedBank;
import dev.coracle.scenarios.operations.AdminOperationType;
import dev.coracle.scenarios.operations.AdminScenarioRunner;
import dev.coracle.scenarios.run.AdminOperationsSimulation;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The simulation's bank on real hosts, through each operation once. {@code -Dcoracle.seed=N} chooses another order. */
@Tag("long")
@Tag("every-commit")
class RealBankTest {
    @TempDir
    Path directory;

    @Test
    void aBankOnTheHeapSurvivesTheAdminOperations() {
        run(
                (site, random) -> new SimulatedBank(site, InMemoryAccount::new, random),
                Set.of(),
                Long.getLong("coracle.seed", 1));
    }

    @Test
    void aBankOnRocksDbSurvivesTheAdminOperations() {
        run(
                (site, random) -> new SimulatedBank(site, RocksDbAccount::new, random),
                Set.of(),
                Long.getLong("coracle.seed", 2));
    }

    /** Entities have no tenants. */
    @Test
    void aBankOfEntitiesSurvivesTheAdminOperations() {
        run(
                (site, random) -> new EntityBank(site, ShardAccess::onDisk, random, new HashSet<>()),
                Set.of(AdminOperationType.CREATE),
                Long.getLong("coracle.seed", 3));
    }

    private void run(AdminOperationsSimulation.Businesses businesses, Set<AdminOperationType> leftOut, long seed) {
        System.out.println("RealBankTest: seed " + seed);
        SplittableRandom random = new SplittableRandom(seed);
        List<AdminScenarioRunner.Step> steps = Stream.of(AdminOperationType.values())
                .filter(operation -> !leftOut.contains(operation))
                .map(operation -> new AdminScenarioRunner.Step(operation, random.nextLong()))
                .sorted(Comparator.comparingLong(AdminScenarioRunner.Step::seed))
                .toList();
        try (RealSite site = new RealSite(directory);
                AdminScenarioRunner course = new AdminScenarioRunner(site, businesses.open(site, random.split()))) {
            course.begin(random);
            course.round(steps.subList(0, steps.size() / 2));
            course.round(steps.subList(steps.size() / 2, steps.size()));

            // An operation may have met hosts that another had stopped.
            for (AdminScenarioRunner.Step step : steps) {
                for (int tries = 0; tries < 5 && !course.performed().contains(step.operation()); tries++) {
                    course.round(List.of(new AdminScenarioRunner.Step(step.operation(), random.nextLong())));
                }
            }

            assertThat(course.performed())
                    .containsExactlyInAnyOrderElementsOf(steps.stream()
                            .map(AdminScenarioRunner.Step::operation)
                            .toList());
            assertThat(course.answeredRequests()).isPositive();
        }
    }
}
