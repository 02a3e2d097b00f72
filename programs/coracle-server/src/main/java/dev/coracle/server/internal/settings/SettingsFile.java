package dev.coracle.server.internal.settings;

import dev.coracle.commands.internal.OptionsFromEnvironment;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;

/**
 * Supplies the options of {@code memstore} or {@code store} from the environment and from the {@code --config} file. In
 * the file, options are in a table named after the command, without leading dashes and with underscores for the other
 * dashes.
 */
public final class SettingsFile extends OptionsFromEnvironment {
    /** The upgrade step for the option {@code companions} and its alias {@code bootstrap}. */
    public static final String COMPANIONS_REMOVED =
            "was removed; set founders to the advertised addresses of all members instead, or join in raftify's dialect";

    /**
     * The configuration keys for which an empty value selects the default. Other keys must not be empty, because an
     * empty value probably comes from a template variable that was not filled in.
     */
    private static final Set<String> MAY_BE_EMPTY = Set.of(
            "web_server",
            "listen_client_urls",
            "advertise_client_urls",
            "advertise_addr",
            "ignore_cluster",
            "replaces",
            "priority",
            "request_timeout",
            "snapshot_entries",
            "catch_up_entries",
            "segment_bytes",
            "max_entry_bytes",
            "max_state_bytes");

    /**
     * The configuration keys that list other members. They must not be empty, because the member would then create a
     * new cluster of its own instead of joining the intended one.
     */
    private static final Set<String> NEED_MEMBERS = Set.of("peer_addr", "cluster_config", "founders");

    // The settings are cached in these fields, because the file may be a pipe and can then be read only once.
    private RaftifyConfig config = RaftifyConfig.DEFAULT;
    private @Nullable ConfigException failure;
    private @Nullable TomlTable options;

    /** Returns the raftify settings, which are the file's keys outside the command's own TOML table. */
    public RaftifyConfig config() throws ConfigException {
        if (failure != null) {
            throw failure;
        }
        return config;
    }

    @Override
    protected UnaryOperator<@Nullable String> more(CommandSpec command, UnaryOperator<@Nullable String> known) {
        config = RaftifyConfig.DEFAULT;
        failure = null;
        options = null;
        String file = known.apply("--config");
        if (file == null) {
            return super.more(command, known);
        }
        try {
            List<String> keys = keys(command);
            TomlTable top = RaftifyConfig.top(Path.of(file), command.name(), keys);
            options = optionsIn(top, command, keys);
            config = RaftifyConfig.read(top);
        } catch (InvalidPathException e) {
            throw new ParameterException(command.commandLine(), "--config: " + e.getMessage(), e);
        } catch (ConfigException e) {
            if (options == null && known.apply("--raft-addr") == null) {
                // Report the error in the settings file now. If parsing continued, picocli would fail first with a
                // misleading message about a missing required option.
                throw refusal(command, e);
            }
            failure = e;
        }
        TomlTable table = options;
        return name -> {
            try {
                return table == null ? null : value(table, command.findOption(name), key(name));
            } catch (ConfigException e) {
                throw refusal(command, e);
            }
        };
    }

    @Override
    protected String placeOf(String option) {
        return options == null ? option : options.place(key(option));
    }

    private static List<String> keys(CommandSpec command) {
        return command.options().stream()
                .filter(option -> !option.usageHelp() && !option.hidden())
                .flatMap(option -> Stream.of(option.names()))
                .map(SettingsFile::key)
                .filter(key -> !key.equals("config"))
                .toList();
    }

    private static @Nullable TomlTable optionsIn(TomlTable top, CommandSpec command, List<String> keys) {
        try {
            return top.table(
                    command.name(),
                    keys,
                    key -> RaftifyConfig.SETTINGS.contains(key)
                            ? "is not an option; put it at the top of the file, above [" + command.name() + "]"
                            : key.matches("companions|bootstrap")
                                    ? COMPANIONS_REMOVED
                                    : MisspelledNameMatcher.advice(key, keys));
        } catch (ConfigException e) {
            throw refusal(command, e);
        }
    }

    /**
     * Returns an option's value from the settings file, as the string that would be given on the command line. Returns
     * null if the file does not set the option. Numbers, durations and flags are not validated here, because picocli
     * validates them later.
     */
    private @Nullable String value(TomlTable table, OptionSpec option, String key) throws ConfigException {
        if (!table.has(key)) {
            return null;
        }
        String firstKey = key(option.names()[0]);
        if (!key.equals(firstKey) && table.has(firstKey)) {
            throw table.bad(key, "is set twice, also as " + table.path(firstKey) + "; keep one");
        }
        Class<?> type = option.auxiliaryTypes()[0];
        List<String> values = table.scalars(key, type == String.class || type == Path.class);
        if (option.isMultiValue() && values.isEmpty() && !NEED_MEMBERS.contains(firstKey)) {
            return null;
        }
        if (!option.isMultiValue() && values.size() > 1) {
            throw table.bad(key, "must be one value, not a list");
        }
        if (values.stream().allMatch(String::isBlank) && !MAY_BE_EMPTY.contains(firstKey)) {
            throw table.bad(key, "must not be empty; give a value or remove the key");
        }
        String value = String.join(",", values);
        String clusterId = config.clusterName();
        if (key.equals("cluster_name")
                && !clusterId.equals(value)
                && !clusterId.equals(RaftifyConfig.DEFAULT.clusterName())) {
            throw table.bad(key, "contradicts cluster_id, \"" + clusterId + "\"; keep one");
        }
        return value;
    }

    private static ParameterException refusal(CommandSpec command, ConfigException cause) {
        return new ParameterException(command.commandLine(), String.valueOf(cause.getMessage()), cause);
    }

    private static String key(String option) {
        return option.replaceFirst("^--", "").replace('-', '_');
    }
}
