package dev.coracle.scenarios.mutants;

import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;

/** Plants each of the {@link LeaderProposalBugs}, and runs seeds until one shows it. */
@Tag("long")
@Tag("background")
class LeaderProposalBugsTest {
    @TestFactory
    Stream<DynamicTest> isFoundByItsInvariant() {
        return LeaderProposalBugs.ALL.stream()
                .map(bug -> DynamicTest.dynamicTest(bug.name(), () -> StoreBugsTest.requireFound(bug)));
    }
}
