package dev.coracle.cli;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Expands each {@code @FILE} argument to the arguments in that file, except where the argument may be a key or a name.
 * Picocli's own expansion applies to every argument, so it would replace the key {@code @alice} with the contents of a
 * file that happens to be named {@code alice}.
 */
final class ArgumentFileExpander {
    private final List<String> expanded = new ArrayList<>();

    /** The command or subcommand that the next argument belongs to. */
    private CommandSpec command;

    private ArgumentFileExpander(CommandSpec program) {
        command = program;
    }

    static List<String> expand(CommandSpec program, String... arguments) {
        ArgumentFileExpander files = new ArgumentFileExpander(program);
        for (String argument : arguments) {
            files.resolve(argument).forEach(files::add);
        }
        return files.expanded;
    }

    private List<String> resolve(String argument) {
        if (!argument.startsWith("@") || expanded.contains("--")) {
            return List.of(argument);
        }
        OptionSpec option = expanded.isEmpty() ? null : command.optionsMap().get(expanded.get(expanded.size() - 1));
        if (option != null && option.arity().min() > 0) {
            return takesText(option) ? List.of(argument) : read(argument);
        }
        List<String> content = read(argument);
        boolean hasOptions =
                content.stream().anyMatch(word -> command.optionsMap().containsKey(word.split("=", 2)[0]));
        return hasOptions || command.positionalParameters().stream().noneMatch(ArgumentFileExpander::takesText)
                ? content
                : List.of(argument);
    }

    private void add(String argument) {
        expanded.add(argument);
        CommandLine subcommand = command.subcommands().get(argument);
        if (subcommand != null) {
            command = subcommand.getCommandSpec();
        }
    }

    /** Checks whether an option or parameter takes free text, which may begin with {@code @}. Addresses never do. */
    private static boolean takesText(ArgSpec value) {
        return Stream.of(value.auxiliaryTypes()).anyMatch(String.class::equals)
                && !value.paramLabel().contains("HOST:PORT");
    }

    /** Reads a file in picocli's syntax. Returns the argument itself if there is no such file. */
    private static List<String> read(String argument) {
        try {
            return new CommandLine(CommandSpec.create())
                    .setUnmatchedArgumentsAllowed(true)
                    .parseArgs(argument)
                    .expandedArgs();
        } catch (CommandLine.PicocliException unreadable) {
            return List.of(argument);
        }
    }
}
