package dev.coracle.lab.bank;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.commands.ClusterCommand;
import dev.coracle.scenarios.operations.AdminOperationType;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

/** A new command of {@code cluster} must become an {@link AdminOperationType} of the bank, or be listed here. */
class EveryCommandTest {
    private static final List<String> CHANGE_NOTHING =
            List.of("status", "watch", "members", "groups", "placement", "can-stop", "verify", "check-backup");

    private static final Map<String, String> EXEMPT = Map.of(
            "add", "it only prints how to join, which REMOVE_HOST does",
            "replace", "it only prints how to replace a host, which REPLACE_LOST_HOST does",
            "recover", "hosts refuse it, and a single member sends no messages",
            "effects --up-to", "it belongs to --drop");

    @Test
    void everyMutatingClusterCommandIsSimulatedOrExempt() {
        Stream<String> operations = Stream.of(AdminOperationType.values())
                .flatMap(operation -> operation.commands().stream())
                .distinct();
        List<String> known = Stream.of(operations, CHANGE_NOTHING.stream(), EXEMPT.keySet().stream())
                .flatMap(names -> names)
                .toList();

        assertThat(new CommandLine(new ClusterCommand())
                        .getSubcommands().values().stream().distinct().flatMap(EveryCommandTest::namesOf))
                .containsExactlyInAnyOrderElementsOf(known);
    }

    /** Each option of {@code effects} is a command of its own, except those that {@code snapshot} has too. */
    private static Stream<String> namesOf(CommandLine command) {
        if (!command.getCommandName().equals("effects")) {
            return Stream.of(command.getCommandName());
        }
        Set<String> common = command.getParent()
                .getSubcommands()
                .get("snapshot")
                .getCommandSpec()
                .optionsMap()
                .keySet();
        return command.getCommandSpec().optionsMap().keySet().stream()
                .filter(option -> !common.contains(option))
                .map(option -> "effects " + option);
    }
}
