package dev.coracle.commands.internal;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Help;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.UsageMessageSpec;

/** Lists subcommands under headings in a command's help. Subcommands without a group come last. */
public final class GroupedCommandList {
    private final Map<String, List<String>> groups = new LinkedHashMap<>();

    /** Adds a heading with the names of its subcommands. */
    public GroupedCommandList group(String heading, String... names) {
        groups.put(heading, List.of(names));
        return this;
    }

    /** Replaces the command's flat list of subcommands, and returns the command. */
    public CommandSpec applyTo(CommandSpec command) {
        command.usageMessage()
                .commandListHeading("")
                .sectionMap()
                .put(UsageMessageSpec.SECTION_KEY_COMMAND_LIST, this::render);
        return command;
    }

    private String render(Help help) {
        Map<String, Help> remaining = new LinkedHashMap<>(help.subcommands());
        StringBuilder text = new StringBuilder();
        groups.forEach((heading, names) -> {
            Map<String, Help> group = new LinkedHashMap<>();
            for (String name : names) {
                // A label also contains the command's aliases.
                remaining.forEach((label, command) -> {
                    if (command.commandSpec().name().equals(name)) {
                        group.put(label, command);
                    }
                });
            }
            remaining.keySet().removeAll(group.keySet());
            text.append(section(help, heading, group));
        });
        return text + section(help, "Other commands", remaining);
    }

    private static String section(Help help, String heading, Map<String, Help> commands) {
        return commands.isEmpty() ? "" : help.createHeading("%n%s:%n", heading) + help.commandList(commands);
    }
}
