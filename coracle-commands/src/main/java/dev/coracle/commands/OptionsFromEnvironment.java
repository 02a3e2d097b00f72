package dev.coracle.commands;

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
 * Gives a command the options that its arguments lack from the environment: {@code --data-dir} is also {@code
 * CORACLE_DATA_DIR}. An argument wins over a variable, and an empty variable counts as none. Two variables for options that exclude
 * each other are refused. An option with several names has a variable for each, and the first name wins. Set it as a command's
 * {@code preprocessor}.
 */
public class OptionsFromEnvironment implements IParameterPreprocessor {
    private static final Pattern OPTION = Pattern.compile("(?<![\\w-])--[\\w-]+");

    /** Where each option that was no argument came from. */
    private final Map<String, String> sources = new LinkedHashMap<>();

    /** For each name of an option that is set, the name by which it was set. */
    private Map<String, String> usedNames = Map.of();

    /** Made by picocli, as the annotation of a command asks for it. */
    public OptionsFromEnvironment() {}

    @Override
    @SuppressWarnings("JdkObsolete") // The type is picocli's.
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
     * Refuses arguments that Java could not decode, such as a key with an accent in a process without a UTF-8 locale.
     *
     * @throws ParameterException if an argument contains the replacement character U+FFFD
     */
    public static void requireReadable(List<String> arguments, CommandSpec command) {
        for (String argument : arguments) {
            if (argument.indexOf('\ufffd') >= 0) {
                throw new ParameterException(
                        command.commandLine(),
                        '"' + GroupTable.visible(argument.replace('\ufffd', '?'))
                                + "\" has characters that cannot be decoded. Pass it as UTF-8, and set a UTF-8 locale that"
                                + " `locale -a` lists, such as LC_ALL=C.UTF-8");
            }
        }
    }

    /** The variable of an option. */
    public static String variable(String option) {
        return "CORACLE_" + option.replaceFirst("^--", "").replace('-', '_').toUpperCase(Locale.ROOT);
    }

    /**
     * Where an option is looked up at last, by its name with two dashes; null for one that is not there. By default nowhere.
     *
     * @param known the value of an option by arguments and environment, or null
     */
    protected UnaryOperator<@Nullable String> more(CommandSpec command, UnaryOperator<@Nullable String> known) {
        return name -> null;
    }

    /** Where {@link #more} finds an option, such as a file and a key, for errors. */
    protected String placeOf(String option) {
        return "the setting for " + option;
    }

    /**
     * Adds to an error's text where the options that it names were set, unless they were arguments. An option with several names
     * is called as it was set.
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

    /** The options of one call of a command. */
    private static final class Options {
        /** The next argument is the last element. */
        private final List<String> arguments;

        private final CommandSpec command;
        private final Set<String> given = new HashSet<>();

        Options(List<String> arguments, CommandSpec command) {
            this.arguments = arguments;
            this.command = command;
            inOrder().forEach(argument -> given.add(argument.split("=", 2)[0]));
        }

        /** The arguments that may be options. */
        private List<String> inOrder() {
            List<String> ordered = new ArrayList<>(arguments);
            Collections.reverse(ordered);
            int end = ordered.indexOf("--");
            return end < 0 ? ordered : ordered.subList(0, end);
        }

        /** What an option was set to, or null. */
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

        /** Adds the options that earlier sources have left open, and returns their places by their names. */
        Map<String, String> complete(UnaryOperator<@Nullable String> source, UnaryOperator<String> place) {
            List<OptionSpec> open = command.options().stream()
                    .filter(option -> !option.usageHelp() && !option.versionHelp())
                    .filter(option -> !isExcluded(option, command.argGroups()))
                    .toList();
            Map<String, String> added = new LinkedHashMap<>();
            for (OptionSpec option : open) {
                for (String name : longNames(option)) {
                    String value = source.apply(name);
                    // A flag that is off does not contradict its alternative.
                    boolean redundant = option.typeInfo().isBoolean()
                            && "false".equalsIgnoreCase(value)
                            && isExcluded(option, command.argGroups());
                    if (value != null && !value.isEmpty() && !redundant && !isGiven(option)) {
                        // The parser refuses options that exclude each other.
                        arguments.add(name + "=" + value);
                        given.add(name);
                        added.put(name, place.apply(name));
                    }
                }
            }
            return added;
        }

        /** Tells whether an option is set already, or another one that it does not go with. */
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
