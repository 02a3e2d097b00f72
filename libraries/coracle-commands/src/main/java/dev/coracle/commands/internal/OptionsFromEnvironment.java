package dev.coracle.commands.internal;

import dev.coracle.node.text.TerminalText;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.Stack;
import java.util.StringJoiner;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.IParameterPreprocessor;
import picocli.CommandLine.Model.ArgGroupSpec;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;

/**
 * A picocli preprocessor that reads missing options from environment variables. For example, {@code --data-dir} can be
 * set with {@code CORACLE_DATA_DIR}. To use it, set it as a command's {@code preprocessor}.
 *
 * <p>A command-line argument takes precedence over a variable, and an empty variable is ignored. Setting variables for
 * two mutually exclusive options is an error. An option with several names has a variable for each name, and the first
 * name takes precedence.
 */
public class OptionsFromEnvironment implements IParameterPreprocessor {
    private static final Pattern OPTION = Pattern.compile("(?<![\\w-])--[\\w-]+");

    /**
     * For each option that was not given on the command line, a description of where its value came from, such as an
     * environment variable. Keyed by option name.
     */
    private final Map<String, String> sources = new LinkedHashMap<>();

    /** Maps each of an option's names to the name by which the user set that option. */
    private Map<String, String> usedNames = Map.of();

    /**
     * Creates the preprocessor. Picocli calls this constructor for a command that names the class as its
     * {@code preprocessor}.
     */
    public OptionsFromEnvironment() {}

    @Override
    @SuppressWarnings("JdkObsolete") // The overridden picocli method takes a Stack.
    public final boolean preprocess(
            Stack<String> arguments, CommandSpec command, @Nullable ArgSpec unused, Map<String, Object> info) {
        Options options = new Options(arguments, command);
        sources.clear();
        sources.putAll(options.complete(name -> System.getenv(variable(name)), OptionsFromEnvironment::variable));
        sources.putAll(options.complete(more(command, options::value), this::placeOf));
        usedNames = options.usedNames();
        requireReadable(arguments, command);
        return false;
    }

    /**
     * Checks that Java could decode all arguments. Decoding fails, for example, for an accented character in a process
     * without a UTF-8 locale.
     *
     * @throws ParameterException if an argument contains the replacement character U+FFFD
     */
    public static void requireReadable(List<String> arguments, CommandSpec command) {
        for (String argument : arguments) {
            if (argument.indexOf('\ufffd') >= 0) {
                throw new ParameterException(
                        command.commandLine(),
                        '"' + TerminalText.escape(argument.replace('\ufffd', '?'))
                                + "\" has characters that cannot be decoded. Pass it as UTF-8, and set a UTF-8 locale that"
                                + " `locale -a` lists, such as LC_ALL=C.UTF-8");
            }
        }
    }

    /**
     * Returns the name of the environment variable for an option, such as {@code CORACLE_DATA_DIR} for
     * {@code --data-dir}.
     */
    public static String variable(String option) {
        return "CORACLE_" + option.replaceFirst("^--", "").replace('-', '_').toUpperCase(Locale.ROOT);
    }

    /**
     * Returns a fallback lookup for options that neither the arguments nor the environment set. Override this method to
     * read a configuration file, for example. The lookup takes an option's name, including the two dashes, and returns
     * its value or null. The default lookup always returns null.
     *
     * @param known returns the value that the arguments or the environment give an option, or null
     */
    protected UnaryOperator<@Nullable String> more(CommandSpec command, UnaryOperator<@Nullable String> known) {
        return name -> null;
    }

    /**
     * Describes where an option's fallback value is stored, such as a file name and a key. The description is used in
     * error messages. Fallback values come from {@link #more}.
     */
    protected String placeOf(String option) {
        return "the setting for " + option;
    }

    /**
     * Extends an error message with the source, such as an environment variable, of each option that the message
     * mentions. Options that were given on the command line get no note. If an option has several names, the message is
     * changed to use the name with which the option was set.
     */
    public String withSources(String error) {
        String text = OPTION.matcher(error)
                .replaceAll(name -> Matcher.quoteReplacement(usedNames.getOrDefault(name.group(), name.group())));
        List<String> words = List.of(text.split("[^\\w-]+"));
        StringJoiner notes = new StringJoiner("; ", " (", ")").setEmptyValue("");
        sources.forEach((option, place) -> {
            if (words.contains(option)) {
                notes.add(option + " is from " + place);
            }
        });
        return text + notes;
    }

    /** The options of a single command invocation. */
    private static final class Options {
        /** Picocli's stack of arguments, in reverse order: the last element is parsed first. */
        private final List<String> arguments;

        private final CommandSpec command;
        private final Set<String> given = new HashSet<>();

        Options(List<String> arguments, CommandSpec command) {
            this.arguments = arguments;
            this.command = command;
            inOrder().forEach(argument -> given.add(argument.split("=", 2)[0]));
        }

        /** Returns the arguments before {@code --} in command-line order. Only these can be options. */
        private List<String> inOrder() {
            List<String> ordered = new ArrayList<>(arguments);
            Collections.reverse(ordered);
            int end = ordered.indexOf("--");
            return end < 0 ? ordered : ordered.subList(0, end);
        }

        /** Returns the value of an option, or null if it is not set. */
        @Nullable
        String value(@Nullable String name) {
            String used = usedNames().getOrDefault(name, name);
            List<String> ordered = inOrder();
            for (int i = 0; i < ordered.size(); i++) {
                String argument = ordered.get(i);
                if (argument.startsWith(used + "=")) {
                    return argument.substring(String.valueOf(used).length() + 1);
                }
                if (argument.equals(used) && i + 1 < ordered.size()) {
                    return ordered.get(i + 1);
                }
            }
            return null;
        }

        Map<String, String> usedNames() {
            Map<String, String> used = new HashMap<>();
            for (OptionSpec option : command.options()) {
                longNames(option).stream()
                        .filter(given::contains)
                        .findFirst()
                        .ifPresent(chosen -> longNames(option).forEach(name -> used.put(name, chosen)));
            }
            return used;
        }

        private static List<String> longNames(OptionSpec option) {
            return Stream.of(option.names())
                    .filter(name -> name.startsWith("--"))
                    .toList();
        }

        /**
         * Sets each option that is still unset to its value in {@code source}, if there is one. Returns the names of
         * the options that were set, each mapped to a description of where the value came from.
         */
        Map<String, String> complete(UnaryOperator<@Nullable String> source, UnaryOperator<String> place) {
            List<OptionSpec> open = command.options().stream()
                    .filter(option -> !option.usageHelp() && !option.versionHelp())
                    .filter(option -> !isExcluded(option, command.argGroups()))
                    .toList();
            Map<String, String> added = new LinkedHashMap<>();
            for (OptionSpec option : open) {
                for (String name : longNames(option)) {
                    String value = source.apply(name);
                    // Skip a flag that is set to false if a mutually exclusive option is already set. The flag has no
                    // effect, but picocli would report a conflict.
                    boolean redundant = option.typeInfo().isBoolean()
                            && "false".equalsIgnoreCase(value)
                            && isExcluded(option, command.argGroups());
                    if (value != null && !value.isEmpty() && !redundant && !isGiven(option)) {
                        // Mutually exclusive options may both be added here. Picocli reports that conflict later.
                        arguments.add(name + "=" + value);
                        given.add(name);
                        added.put(name, place.apply(name));
                    }
                }
            }
            return added;
        }

        /**
         * Returns whether the given option must not be filled in, because either that option or a mutually exclusive
         * option is already set.
         */
        private boolean isExcluded(OptionSpec option, List<ArgGroupSpec> groups) {
            if (isGiven(option)) {
                return true;
            }
            for (ArgGroupSpec group : groups) {
                List<OptionSpec> members = group.allOptionsNested();
                boolean isTaken = group.exclusive() && members.stream().anyMatch(this::isGiven);
                if (members.contains(option) && (isTaken || isExcluded(option, group.subgroups()))) {
                    return true;
                }
            }
            return false;
        }

        private boolean isGiven(OptionSpec option) {
            return List.of(option.names()).stream().anyMatch(given::contains);
        }
    }
}
