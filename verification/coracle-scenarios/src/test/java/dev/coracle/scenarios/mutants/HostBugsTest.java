package dev.coracle.scenarios.mutants;

import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;

/** Plants each of the {@link HostBugs}, and runs seeds until one shows it. */
@Tag("long")
@Tag("background")
class HostBugsTest {
    @TestFactory
    Stream<DynamicTest> everyMutantViolatesItsInvariant() {
        return HostBugs.ALL.stream()
                .map(bug -> DynamicTest.dynamicTest(bug.name(), () -> StoreBugsTest.requireFound(bug)));
    }
}
