package dev.coracle.cli;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;

/**
 * Expands each {@code @FILE} argument to the arguments in that file, except where the argument may be a key or a name.
 * Picocli's own expansion applies to every argument, so it would replace the key {@code @alice} with the contents of a
 * file that happens to be named {@code alice}.
 */
final class ArgumentFileExpander {
    private static final int MAX_DEPTH = 8;

    private final List<String> expanded = new ArrayList<>();
    private final List<String> notes = new ArrayList<>();

    /** The command or subcommand that the next argument belongs to. */
    private CommandSpec command;

    ArgumentFileExpander(CommandSpec program) {
        command = program;
    }

    /**
     * Returns the arguments with the files' contents.
     *
     * @throws ParameterException if an argument file is unreadable or malformed
     */
    List<String> expand(String... arguments) {
        Stream.of(arguments).forEach(argument -> expand(argument, 0));
        return expanded;
    }

    /** Returns a line for each {@code @FILE} that was taken literally, which may explain why the arguments are invalid. */
    List<String> notes() {
        return notes;
    }

    private void expand(String argument, int depth) {
        List<String> content = contentOf(argument);
        if (content == null) {
            add(argument);
        } else if (depth == MAX_DEPTH) {
            throw refusal(argument.substring(1) + ": includes itself, or is nested in too many argument files");
        } else {
            content.forEach(word -> expand(word, depth + 1));
        }
    }

    /** Returns the words that replace an argument, or null if the argument is literal. */
    private @Nullable List<String> contentOf(String argument) {
        OptionSpec option = expanded.isEmpty() ? null : command.optionsMap().get(expanded.get(expanded.size() - 1));
        boolean isValue = option != null && option.arity().min() > 0;
        if (!argument.startsWith("@") || expanded.contains("--") || (option != null && isValue && takesText(option))) {
            return null;
        }
        if (!namesFile(argument)) {
            notes.add(argument + " was taken literally, because there is no such file.");
            return null;
        }
        boolean mayBeKey =
                !isValue && command.positionalParameters().stream().anyMatch(ArgumentFileExpander::takesText);
        List<String> content = read(Path.of(argument.substring(1)), mayBeKey);
        if (mayBeKey && content.stream().noneMatch(word -> isOption(word) || namesFile(word))) {
            notes.add(argument + " was taken literally, because the file has none of the command's options.");
            return null;
        }
        return content;
    }

    private boolean isOption(String word) {
        return command.optionsMap().containsKey(word.split("=", 2)[0]);
    }

    /** Checks whether an argument is {@code @} and the name of a file or a pipe. */
    private static boolean namesFile(String argument) {
        File file = new File(argument.replaceFirst("^@", ""));
        return argument.startsWith("@") && file.exists() && !file.isDirectory();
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

    /** Returns a file's words. If the name may be a key, a malformed file without any sign of an option has none. */
    private List<String> read(Path file, boolean mayBeKey) {
        byte[] content;
        try (InputStream in = Files.newInputStream(file)) {
            content = in.readNBytes(ArgumentFileParser.MAX_BYTES + 1);
        } catch (IOException e) {
            throw refusal(file + ": cannot be read: " + e);
        }
        try {
            return ArgumentFileParser.parse(file, content);
        } catch (IllegalArgumentException e) {
            // Removing the zero bytes also finds the options in UTF-16.
            if (mayBeKey
                    && !new String(content, StandardCharsets.ISO_8859_1)
                            .replace("\0", "")
                            .contains("--")) {
                return List.of();
            }
            throw refusal(String.valueOf(e.getMessage()));
        }
    }

    private ParameterException refusal(String text) {
        return new ParameterException(command.commandLine(), "the argument file " + text);
    }
}
