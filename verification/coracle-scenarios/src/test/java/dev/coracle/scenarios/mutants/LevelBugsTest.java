package dev.coracle.scenarios.mutants;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;

/** Plants each of the {@link LevelBugs}, and runs seeds until one shows it. */
@Tag("long")
@Tag("background")
class LevelBugsTest {
    @TestFactory
    Stream<DynamicTest> isFoundByItsInvariant() {
        return Stream.of(LevelBugs.RAISE, LevelBugs.DELETION, LevelBugs.LATE_DELETION, LevelBugs.LOST_RECEIPT)
                .flatMap(List::stream)
                .map(bug -> DynamicTest.dynamicTest(bug.name(), () -> StoreBugsTest.requireFound(bug)));
    }
}
