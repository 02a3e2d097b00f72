package dev.coracle.server.internal.settings;

import java.math.BigDecimal;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The settings from a raftify configuration file: either memstore's {@code common_raftnode_config.toml}, or a file with
 * the tables of raftify's {@code load_configs}. Every key is optional, and may be at the top level or
 * in any of the tables.
 *
 * @param tickInterval the length of a tick; {@code tick_interval}, in seconds
 * @param electionTicks the election timeout in ticks; {@code election_tick}
 * @param heartbeatTicks the heartbeat interval in ticks; {@code heartbeat_tick}
 * @param snapshotInterval the time between snapshots, or zero for no limit; {@code snapshot_interval}, in seconds
 * @param clusterName the name of the cluster; {@code cluster_id}
 * @param warnings one line for each setting that this program ignores
 * @param unsupported the locations of unsupported settings that are unsafe to ignore, by category
 */
public record RaftifyConfig(
        Duration tickInterval,
        int electionTicks,
        int heartbeatTicks,
        Duration snapshotInterval,
        String clusterName,
        List<String> warnings,
        Map<Concern, String> unsupported) {
    /**
     * The categories of settings that a raftify configuration file may contain, but that Coracle accepts only as
     * command-line options.
     */
    public enum Concern {
        DATA,
        MEMBERSHIP,
        SECURITY
    }

    /** The framework's defaults, which apply when there is no configuration file. */
    public static final RaftifyConfig DEFAULT =
            new RaftifyConfig(Duration.ofMillis(100), 10, 1, Duration.ZERO, "default", List.of(), Map.of());

    private static final BigDecimal LEAST_TICK_SECONDS = new BigDecimal("0.001");
    private static final BigDecimal MOST_TICK_SECONDS = new BigDecimal("60");
    private static final BigDecimal MOST_SNAPSHOT_SECONDS =
            new BigDecimal(Duration.ofDays(365).toSeconds());
    private static final int MOST_TICKS = 10_000;

    private static final List<String> TABLES = List.of("raft_config", "raft", "cluster", "storage", "node");

    static final List<String> SETTINGS = List.of(
            "tick_interval",
            "election_tick",
            "heartbeat_tick",
            "snapshot_interval",
            "cluster_id",
            "save_compacted_logs",
            "compacted_log_size_threshold",
            "omit_heartbeat_log");

    /** The raftify and raft-rs settings that have no equivalent in Coracle. */
    private static final List<String> WITHOUT_EFFECT = List.of(
            "applied",
            "batch_append",
            "bootstrap_from_snapshot",
            "check_quorum",
            "client_tls_config",
            "compacted_log_dir",
            "conf_change_request_timeout",
            "disable_proposal_forwarding",
            "id",
            "initial_peers",
            "lmdb_map_size",
            "log_dir",
            "max_apply_unpersisted_log_limit",
            "max_committed_size_per_ready",
            "max_election_tick",
            "max_inflight_msgs",
            "max_size_per_msg",
            "max_uncommitted_size",
            "min_election_tick",
            "peers",
            "pre_vote",
            "priority",
            "read_only_option",
            "server_tls_config",
            "skip_bcast_commit",
            "terminate_on_remove",
            "tls");

    private static final List<String> KEYS =
            Stream.concat(SETTINGS.stream(), WITHOUT_EFFECT.stream()).toList();

    /**
     * Parses a TOML configuration file and returns its top-level table. Besides raftify's settings, the file may have a
     * table named after {@code command}. That table holds command-line options, and is read by {@link SettingsFile}.
     */
    static TomlTable top(Path file, String command, List<String> options) throws ConfigException {
        List<String> keys =
                Stream.of(TABLES, KEYS, List.of(command)).flatMap(List::stream).toList();
        return TomlTable.read(file, keys, key -> {
            if (key.equals("store") || key.equals("memstore")) {
                return "[" + key + "] is for the command " + key + "; this command reads [" + command + "]";
            }
            return options.contains(key)
                    ? "is an option; put it below [" + command + "]"
                    : MisspelledNameMatcher.advice(
                            key,
                            keys,
                            "options belong below [" + command + "], and the top of the file takes "
                                    + "tick_interval, election_tick, heartbeat_tick, snapshot_interval and cluster_id");
        });
    }

    /** Reads the settings of a file. */
    static RaftifyConfig read(TomlTable top) throws ConfigException {
        List<TomlTable> tables = new ArrayList<>(List.of(top));
        for (String name : TABLES) {
            TomlTable table = top.table(name, KEYS);
            if (table != null) {
                tables.add(table);
            }
        }
        List<String> warnings = new ArrayList<>();
        Map<Concern, String> unsupported = new EnumMap<>(Concern.class);
        for (TomlTable table : tables) {
            for (String key : WITHOUT_EFFECT) {
                if (table.has(key)) {
                    warnings.add(table.place(key) + ": has no effect here");
                    Concern concern = concern(table, key);
                    if (concern != null) {
                        unsupported.putIfAbsent(concern, table.place(key));
                    }
                }
            }
        }
        TomlTable saves = holder(tables, "save_compacted_logs");
        if (saves != null && saves.bool("save_compacted_logs")) {
            warnings.add(saves.place("save_compacted_logs")
                    + ": has no effect here, entries that a snapshot covers are deleted");
        }
        TomlTable threshold = holder(tables, "compacted_log_size_threshold");
        if (threshold != null) {
            threshold.integer("compacted_log_size_threshold", 1, Long.MAX_VALUE);
        }
        TomlTable omits = holder(tables, "omit_heartbeat_log");
        if (omits != null && !omits.bool("omit_heartbeat_log")) {
            warnings.add(omits.place("omit_heartbeat_log") + ": has no effect here, heartbeats are never logged");
        }

        TomlTable election = holder(tables, "election_tick");
        int electionTicks =
                election == null ? DEFAULT.electionTicks : (int) election.integer("election_tick", 2, MOST_TICKS);
        TomlTable heartbeat = holder(tables, "heartbeat_tick");
        int heartbeatTicks =
                heartbeat == null ? DEFAULT.heartbeatTicks : (int) heartbeat.integer("heartbeat_tick", 1, MOST_TICKS);
        if (election != null && electionTicks <= heartbeatTicks) {
            throw election.bad("election_tick", "must be greater than heartbeat_tick, " + heartbeatTicks);
        }
        if (heartbeat != null && electionTicks <= heartbeatTicks) {
            throw heartbeat.bad("heartbeat_tick", "must be less than election_tick, " + electionTicks);
        }
        TomlTable name = holder(tables, "cluster_id");
        return new RaftifyConfig(
                seconds(tables, "tick_interval", LEAST_TICK_SECONDS, MOST_TICK_SECONDS, DEFAULT.tickInterval),
                electionTicks,
                heartbeatTicks,
                seconds(tables, "snapshot_interval", BigDecimal.ZERO, MOST_SNAPSHOT_SECONDS, DEFAULT.snapshotInterval),
                name == null ? DEFAULT.clusterName : name.text("cluster_id"),
                List.copyOf(warnings),
                Map.copyOf(unsupported));
    }

    /**
     * Throws an exception if the configuration file has an unsupported setting in the given category. Callers skip this
     * check if a command-line option overrides that setting.
     */
    public void requireNone(Concern concern, String consequence) throws ConfigException {
        String place = unsupported.get(concern);
        if (place != null) {
            throw new ConfigException(place + ": has no effect here, so " + consequence + ", or remove the setting");
        }
    }

    private static @Nullable Concern concern(TomlTable table, String key) {
        return switch (key) {
            case "log_dir" -> table.hasOtherThan(key, "\".\"", "\"./\"") ? Concern.DATA : null;
            case "id" -> table.hasOtherThan(key, "0", "1") ? Concern.MEMBERSHIP : null;
            case "peers", "initial_peers" -> table.hasOtherThan(key, "[]", "{}") ? Concern.MEMBERSHIP : null;
            case "tls", "server_tls_config", "client_tls_config" ->
                table.hasOtherThan(key, "false", "{\"enabled\":false}") ? Concern.SECURITY : null;
            default -> null;
        };
    }

    private static Duration seconds(
            List<TomlTable> tables, String key, BigDecimal least, BigDecimal most, Duration otherwise)
            throws ConfigException {
        TomlTable table = holder(tables, key);
        return table == null ? otherwise : table.duration(key, least, most);
    }

    /** Returns the table that has a value for {@code key}, or null if none has. Throws if several tables have one. */
    private static @Nullable TomlTable holder(List<TomlTable> tables, String key) throws ConfigException {
        List<TomlTable> holders =
                tables.stream().filter(table -> table.has(key)).toList();
        if (holders.size() > 1) {
            throw holders.get(1)
                    .bad(key, "is set twice, also as " + holders.get(0).path(key) + "; keep one");
        }
        return holders.isEmpty() ? null : holders.get(0);
    }
}
