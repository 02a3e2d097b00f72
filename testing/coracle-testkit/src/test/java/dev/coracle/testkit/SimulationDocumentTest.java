package dev.coracle.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.testkit.internal.nemesis.CheckpointFaults;
import dev.coracle.testkit.internal.nemesis.GroupFaults;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/** Checks that the guide states the right number of faults. */
class SimulationDocumentTest {
    @Test
    void theGuideSaysHowManyFaultsThereAre() throws IOException {
        Path root = Path.of(System.getProperty("coracle.root"));
        String guide = Files.readString(root.resolve("docs/guide/testing-your-state-machine.md"));
        assertThat(guide)
                .contains("[" + (Fault.values().length - CheckpointFaults.ALL.size() - GroupFaults.OF_HOSTS.size())
                        + " faults]");
    }
}
