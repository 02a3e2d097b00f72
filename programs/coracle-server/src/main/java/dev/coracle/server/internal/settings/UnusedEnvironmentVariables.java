package dev.coracle.server.internal.settings;

import dev.coracle.commands.internal.OptionsFromEnvironment;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import picocli.CommandLine.Model.ArgGroupSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParseResult;

/**
 * Finds {@code CORACLE_} environment variables that match no option. Their values are never printed, since they may be
 * secrets.
 */
public final class UnusedEnvironmentVariables {
    private static final String PREFIX = "CORACLE_";

    /**
     * Matches the {@code CORACLE_} variables that are not options but must not cause a warning. Some are read by other
     * code. Kubernetes sets the others automatically for each service whose name starts with {@code coracle}.
     */
    private static final Pattern FOREIGN =
            Pattern.compile(PREFIX + "(LOG|AT|KEY_PASSWORD|(.*_)?(SERVICE_HOST|PORT)(_.*)?)");

    private UnusedEnvironmentVariables() {}

    /**
     * Returns a warning for each {@code CORACLE_} variable that matches no option.
     *
     * @throws IllegalArgumentException if a variable looks like a misspelling of an option that is not otherwise set,
     *     or if the list of initial members (founders) is empty, which would let this member create a cluster alone
     */
    public static List<String> check(Map<String, String> environment, ParseResult parsed) {
        Map<String, OptionSpec> options = new TreeMap<>();
        parsed.commandSpec().options().stream()
                .filter(option -> !option.usageHelp())
                .forEach(option -> Stream.of(option.names())
                        .forEach(name -> options.put(OptionsFromEnvironment.variable(name), option)));
        List<String> warnings = new ArrayList<>();
        new TreeMap<>(environment).forEach((name, value) -> {
            OptionSpec named = options.get(name);
            if (named != null) {
                String first = firstVariable(named);
                if (value.isEmpty() && name.equals(PREFIX + "FOUNDERS") && !isDecided(named, parsed)) {
                    throw new IllegalArgumentException(name
                            + ": \"\" must not be empty, or each member would bootstrap its own cluster. Give the initial"
                            + " members as HOST:PORT,HOST:PORT,HOST:PORT, or unset it");
                } else if (value.isEmpty()) {
                    warnings.add(name + ": is empty, and counts as not set");
                } else if (!first.equals(name)
                        && !environment.getOrDefault(first, "").isEmpty()) {
                    warnings.add(name + ": has no effect, since " + first + " is set");
                }
            } else if (name.startsWith(PREFIX) && !FOREIGN.matcher(name).matches()) {
                options.values().forEach(option -> {
                    // Compare the unknown variable only with each option's main name, not with its aliases. The aliases
                    // are common words, so a variable that resembles one, such as CORACLE_MEMBER, probably belongs to a
                    // user's script.
                    String known = firstVariable(option);
                    if (!value.isEmpty() && resembles(name, known) && !isDecided(option, parsed)) {
                        throw new IllegalArgumentException(
                                name + ": unknown variable, did you mean " + known + "? Rename or unset it");
                    }
                });
                warnings.add(name + ": unknown variable, has no effect");
            }
        });
        return warnings;
    }

    private static String firstVariable(OptionSpec option) {
        return OptionsFromEnvironment.variable(option.names()[0]);
    }

    /**
     * Checks whether a variable name is probably a mistake for a known name. It must have exactly one typo, or spell
     * out an abbreviation, as {@code PEER_ADDRESS} does for {@code PEER_ADDR}. A looser match would also flag unrelated
     * variables of users' scripts, such as {@code REPLICAS} for {@code REPLACES}.
     */
    private static boolean resembles(String name, String known) {
        return name.matches(known + "(ESS|ESSES|ECTORY|IFICATE|URATION|_?FILE|_?PATH)")
                || MisspelledNameMatcher.isOneTypo(name, known);
    }

    private static boolean isDecided(OptionSpec option, ParseResult parsed) {
        ArgGroupSpec group = option.group();
        List<OptionSpec> alternatives = group != null && group.exclusive() ? group.options() : List.of(option);
        return alternatives.stream().anyMatch(parsed::hasMatchedOption);
    }
}
