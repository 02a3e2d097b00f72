package dev.coracle.scenarios.mutants;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.testsupport.Ports;
import dev.coracle.testsupport.mutants.MutatingClassLoader;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;

/** Plants each of the {@link BankBugs}, and runs seeds until one shows it. */
@Tag("long")
@Tag("background")
class BankBugsTest {
    @Test
    void aScriptDetectsAGroupThatIsMissingFromABackup(@TempDir Path intact, @TempDir Path mutated) throws Exception {
        assertThat(BackupDuringCreationScenario.run(intact, "127.0.0.1:" + Ports.free()))
                .containsExactlyInAnyOrder("bank", "new");
        try (MutatingClassLoader copy = HarnessHunt.plant(BankBugs.MISSED_GROUP)) {
            assertThat(copy.call(
                            "scenarios.mutants.BackupDuringCreationScenario",
                            "run",
                            mutated,
                            "127.0.0.1:" + Ports.free()))
                    .isEqualTo(List.of("bank"));
        }
    }

    @TestFactory
    Stream<DynamicTest> everyMutantViolatesItsInvariant() {
        return BankBugs.ALL.stream()
                .filter(bug -> !bug.equals(BankBugs.MISSED_GROUP))
                .map(bug -> DynamicTest.dynamicTest(bug.name(), () -> StoreBugsTest.requireFound(bug)));
    }
}
