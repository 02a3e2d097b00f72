package dev.coracle.scenarios.mutants;

import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;

/** Plants each of the {@link FileStateBugs} and {@link CleanRestartBugs}, and runs seeds until one shows it. */
@Tag("long")
@Tag("background")
class FileStateBugsTest {
    @TestFactory
    Stream<DynamicTest> everyMutantOfCleanRestartsViolatesItsInvariant() {
        return CleanRestartBugs.ALL.stream()
                .map(bug -> DynamicTest.dynamicTest(bug.name(), () -> StoreBugsTest.requireFound(bug)));
    }

    @TestFactory
    Stream<DynamicTest> everyMutantViolatesItsInvariant() {
        return FileStateBugs.ALL.stream()
                .map(bug -> DynamicTest.dynamicTest(bug.name(), () -> StoreBugsTest.requireFound(bug)));
    }
}
