package dev.coracle.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.scenarios.operations.AdminOperationType;
import dev.coracle.testkit.SeedReport;
import dev.coracle.testkit.Simulation;
import dev.coracle.testkit.TestkitAccess;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class BankSimulationTest {
    private static final Simulation<?, ?, ?> ALL = Scenarios.ofBank();
    private static final int MAX_SEEDS = 100;

    private static SeedReport run(long seed, Set<String> operations) {
        System.out.println("BankSimulationTest: seed " + seed);
        return TestkitAccess.run(ALL, seed, operations::addAll);
    }

    @Test
    @Tag("slow")
    void balancesStayExactAndASeedIsReproducible() {
        SeedReport report = run(1, new TreeSet<>());

        assertThat(report.done()).isGreaterThan(report.operations() / 2);
        assertThat(SeedRange.hash(ALL.run(1))).isEqualTo(SeedRange.hash(report));
    }

    @Test
    @Tag("long")
    @Tag("background")
    void everyAdminOperationOccursInSomeSeed() {
        List<String> expected = Stream.of(AdminOperationType.values())
                .map(AdminOperationType::name)
                .toList();
        Set<String> operations = new TreeSet<>();
        for (long seed = 2; seed <= MAX_SEEDS && !operations.containsAll(expected); seed++) {
            var unused = run(seed, operations);
        }

        assertThat(operations).containsAll(expected);
    }
}
