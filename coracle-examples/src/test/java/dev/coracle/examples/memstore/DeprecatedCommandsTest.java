package dev.coracle.examples.memstore;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.server.MemstoreCommand;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

@SuppressWarnings("deprecation")
@Tag("slow")
class DeprecatedCommandsTest {
    @Test
    void theyHaveTheOptionsAndSettingsFilesOfTheServersCommands() {
        assertAlike(new Memstore(), new MemstoreCommand());
        assertAlike(new StoreCommand(levels -> {}), new dev.coracle.server.StoreCommand(levels -> {}));
    }

    private static void assertAlike(Object deprecated, Object current) {
        CommandLine actual = new CommandLine(deprecated);
        CommandLine expected = new CommandLine(current);
        assertThat(actual.getUsageMessage()).isEqualTo(expected.getUsageMessage());
        assertThat(actual.getCommandSpec().preprocessor())
                .hasSameClassAs(expected.getCommandSpec().preprocessor());
    }
}
