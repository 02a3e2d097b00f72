package dev.coracle.scenarios.mutants;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.testsupport.mutants.Mutant;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;

/** Plants each of the {@link StoreBugs}, and runs seeds until one shows it. */
@Tag("long")
@Tag("background")
class StoreBugsTest {
    /** How many seeds a bug may survive. */
    private static final int SEEDS = 200;

    @TestFactory
    Stream<DynamicTest> everyMutantViolatesItsInvariant() {
        return StoreBugs.ALL.stream().map(bug -> DynamicTest.dynamicTest(bug.name(), () -> requireFound(bug)));
    }

    static void requireFound(Mutant bug) throws Exception {
        Optional<HarnessHunt.Found> found = HarnessHunt.byItsRule(bug, SEEDS);
        System.out.println(bug.name() + ": " + found);
        assertThat(found.map(HarnessHunt.Found::invariant)).as(bug.name()).contains(bug.rule());
    }
}
