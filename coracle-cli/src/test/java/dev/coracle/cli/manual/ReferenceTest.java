package dev.coracle.cli.manual;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.ClusterClient;
import dev.coracle.Codec;
import dev.coracle.Raft;
import dev.coracle.RaftClient;
import dev.coracle.RaftException;
import dev.coracle.StartException;
import dev.coracle.StopReason;
import dev.coracle.TlsFiles;
import dev.coracle.ValueStateMachine;
import dev.coracle.cli.Main;
import dev.coracle.cli.manual.Table.Row;
import dev.coracle.commands.internal.DurationConverter;
import dev.coracle.commands.internal.SizeConverter;
import dev.coracle.etcd.EtcdServer;
import dev.coracle.node.Failure;
import dev.coracle.node.internal.base.NodeSettings;
import dev.coracle.server.StoreCommand;
import dev.coracle.server.internal.settings.RaftifyConfig;
import dev.coracle.server.internal.settings.SettingsFile;
import dev.coracle.store.Store;
import dev.coracle.store.StoreException;
import dev.coracle.store.StoreLimits;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.context.properties.bind.DefaultValue;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Compares the tables of {@code docs/reference} with the code. Names stand in backticks. So does a default that is a value, which
 * is compared with the builder's field of the method's name; a default in words needs a field that is unset.
 */
class ReferenceTest {
    private static final List<Row> SETTINGS = Table.rows(page("settings"), "builder");
    private static final Pattern DEFAULT_IN_HELP = Pattern.compile("(?:default:|at first) ([0-9]\\w*)[.;]");

    /** A new builder for each section of the settings. */
    private static final Map<String, Object> BUILDERS = Map.of(
            "Members",
            Raft.builder(
                    new ValueStateMachine<Long, Long, Long>(
                            0L, Codec.int64(), (state, command) -> new ValueStateMachine.Next<>(state, command)),
                    Codec.int64(),
                    Codec.int64()),
            "The store",
            Store.builder(),
            "Clients",
            RaftClient.builder(Codec.int64(), Codec.int64()),
            "The operator's client",
            ClusterClient.builder(),
            "TLS files",
            TlsFiles.builder(Path.of("authority.pem")),
            "etcd's port",
            EtcdServer.builder("http://127.0.0.1:0"));

    /** All commands that do something themselves, by their words. */
    private static final Map<String, CommandSpec> COMMANDS = new TreeMap<>();

    static {
        Map<?, ?> all = (Map<?, ?>) constant(Main.class, "COMMANDS");
        all.forEach((name, command) -> addCommand(name.toString(), new CommandLine(((Supplier<?>) command).get())));
    }

    private static void addCommand(String name, CommandLine command) {
        if (command.getSubcommands().isEmpty()
                || !options(command.getCommandSpec()).isEmpty()) {
            COMMANDS.put(name, command.getCommandSpec());
        }
        command.getSubcommands().forEach((word, below) -> addCommand(name + " " + word, below));
    }

    private static Page page(String name) {
        return Page.read("docs/reference/" + name + ".md");
    }

    @Test
    void everyMethodOfABuilderHasARow() {
        BUILDERS.forEach((section, builder) -> assertNames(
                "settings.md, " + section,
                Table.code(Table.in(section, SETTINGS), "builder"),
                Stream.of(builder.getClass().getMethods())
                        .filter(method -> method.getReturnType() == builder.getClass())
                        .map(Method::getName)
                        .toList()));
    }

    @Test
    void theDefaultsAreThoseOfTheBuilders() {
        BUILDERS.forEach((section, builder) -> {
            Object holder = section.equals("Members") ? field(builder, "settings") : builder;
            for (Row row : Table.in(section, SETTINGS)) {
                for (String method : row.code("builder")) {
                    // A member leaves this default to its node.
                    Object actual = field(method.equals("snapshotEntries") ? new NodeSettings() : holder, method);
                    // A member derives this default from its heap when it starts.
                    assertDefault(row, method, method.equals("maxPendingBytes") ? null : actual);
                }
            }
        });
    }

    @Test
    void theSettingsFileHasTheBuildersDefaults() {
        for (Row row : Table.in("Members", SETTINGS)) {
            String method = row.code("builder").get(0);
            Object actual = field(RaftifyConfig.DEFAULT, method);
            if (actual != null) {
                assertDefault(row, method, actual);
            }
        }
    }

    @Test
    void everyPropertyHasARowAndItsDefault() throws Exception {
        Map<String, RecordComponent> properties = new TreeMap<>();
        addProperties("coracle.", Class.forName("dev.coracle.spring.RaftProperties"), properties);
        addProperties("coracle.store.", Class.forName("dev.coracle.spring.StoreProperties"), properties);
        addProperties("coracle.host.", Class.forName("dev.coracle.spring.HostProperties"), properties);
        addProperties("coracle.rocksdb.", Class.forName("dev.coracle.spring.RocksDbProperties"), properties);
        List<String> named = new ArrayList<>();
        for (Row row : SETTINGS) {
            for (String name : row.code("Spring")) {
                if (name.startsWith("coracle.")) {
                    // The store also has every property of a member below its own prefix.
                    named.add(properties.containsKey(name) ? name : name.replace("coracle.store.", "coracle."));
                }
            }
        }
        assertNames("settings.md, Spring", named, properties.keySet());
        properties.forEach((name, component) -> {
            Row row = rowWith("Spring", name);
            if (Table.code(SETTINGS, "builder").contains(component.getName())) {
                assertThat(row.code("builder")).as(name).containsExactly(component.getName());
            }
            int position = Stream.of(component.getDeclaringRecord().getRecordComponents())
                    .map(RecordComponent::getName)
                    .toList()
                    .indexOf(component.getName());
            DefaultValue given = component
                    .getDeclaringRecord()
                    .getDeclaredConstructors()[0]
                    .getParameters()[position]
                    .getAnnotation(DefaultValue.class);
            if (given != null) {
                assertThat(row.code("default")).as(name).containsExactly(given.value());
            }
        });
    }

    /** Spring ignores a variable that names no property. */
    @Test
    void theVariablesOfTheStatefulSetOfHostsAreProperties() throws Exception {
        Map<String, RecordComponent> properties = new TreeMap<>();
        addProperties("coracle.", Class.forName("dev.coracle.spring.RaftProperties"), properties);
        addProperties("coracle.host.", Class.forName("dev.coracle.spring.HostProperties"), properties);
        String file = Files.readString(Path.of(System.getProperty("coracle.root"), "deploy", "hosts-kubernetes.yaml"));

        assertThat(Page.matches(Pattern.compile("name: (CORACLE_\\w+)"), file))
                .isNotEmpty()
                .isSubsetOf(properties.keySet().stream()
                        .map(name -> name.replaceAll("[.-]", "_").toUpperCase(Locale.ROOT))
                        .toList());
    }

    private static void addProperties(String prefix, Class<?> record, Map<String, RecordComponent> properties) {
        for (RecordComponent component : record.getRecordComponents()) {
            String name = prefix + dashed(component.getName());
            if (component.getType().isRecord()) {
                addProperties(name + ".", component.getType(), properties);
            } else {
                properties.put(name, component);
            }
        }
    }

    @Test
    void everyOptionOfAMemberHasARowAndItsDefault() {
        List<OptionSpec> options = Stream.of("store", "memstore")
                .flatMap(command -> options(COMMANDS.get(command)).stream())
                .toList();
        assertNames(
                "settings.md, option",
                Table.code(SETTINGS, "option"),
                options.stream().flatMap(option -> Stream.of(option.names())).toList());
        for (OptionSpec option : options) {
            Row row = rowWith("option", option.longestName());
            assertThat(row.code("option")).contains(option.names());
            if (row.section().equals("Members")) {
                assertThat(row.code("option"))
                        .contains("--" + dashed(row.code("builder").get(0)));
            }
            Matcher help = DEFAULT_IN_HELP.matcher(String.join(" ", option.description()));
            if (help.find()) {
                assertThat(row.code("default")).as(option.longestName()).containsExactly(help.group(1));
            }
        }
        assertDefault(rowWith("option", "--max-state-bytes"), "the store's limit", StoreLimits.DEFAULTS.liveBytes());
    }

    @Test
    void everyCommandHasARowWithItsOptions() {
        Page page = page("command-line");
        List<String> connection = Table.code(Table.rows(page, "option"), "option");
        assertNames("command-line.md, Reach a running cluster", connection, names(COMMANDS.get("cluster add")));
        Map<String, Row> rows = new TreeMap<>();
        List<Row> all = Table.rows(page, "command");
        // LabTest checks the commands that are not shipped.
        all.stream()
                .filter(row -> !Table.in("Test Coracle itself", all).contains(row))
                .forEach(row -> rows.put(row.code("command").get(0).replaceAll(" \\[?[A-Z].*", ""), row));
        assertNames("command-line.md", rows.keySet(), COMMANDS.keySet());
        rows.forEach((name, row) -> {
            if (!row.text("options").contains("settings.md")) {
                assertNames(
                        "command-line.md, " + name,
                        row.code("options"),
                        names(COMMANDS.get(name)).stream()
                                .filter(option -> !connection.contains(option))
                                .toList());
            }
        });
    }

    @Test
    void theExampleOfASettingsFileIsAccepted(@TempDir Path folder) throws Exception {
        Path file = Files.writeString(
                folder.resolve("store.toml"),
                page("command-line").blocks("toml").get(0).code());
        CommandLine store = new CommandLine(new StoreCommand(levels -> {}));
        assertThat(store.parseArgs("--config=" + file).matchedOptionValue("--max-state-bytes", 0L))
                .isEqualTo(256L << 20);
        assertThat(((SettingsFile) store.getCommandSpec().preprocessor()).config())
                .isEqualTo(RaftifyConfig.DEFAULT);
    }

    @ParameterizedTest
    @ValueSource(
            classes = {
                RaftException.Kind.class,
                StoreException.Kind.class,
                StartException.Kind.class,
                StopReason.Kind.class
            })
    void everyKindHasARow(Class<?> kinds) {
        String section = kinds.getEnclosingClass().getSimpleName();
        assertNames(
                "errors.md, " + section,
                Table.code(Table.in(section, Table.rows(page("errors"), "kind")), "kind"),
                Stream.of(kinds.getEnumConstants()).map(Object::toString).toList());
    }

    @Test
    void theCertaintiesAreThoseOfTheNode() {
        List<Row> rows = Table.rows(page("errors"), "certainty");
        assertNames(
                "errors.md, certainty",
                Table.code(rows, "certainty"),
                Stream.of(RaftException.Certainty.values()).map(Enum::name).toList());
        for (Failure.Kind kind : Failure.Kind.values()) {
            rows.stream()
                    .filter(row -> row.code("kind").contains(kind.name()))
                    .forEach(row -> assertThat(row.code("certainty"))
                            .as("errors.md, %s", kind)
                            .startsWith(
                                    kind == Failure.Kind.RESULT_GONE
                                            ? "DONE"
                                            : kind.certainty().name()));
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            one request                     | store.internal.wire.Wire                     | MAX_REQUEST_BYTES
            one key                         | store.internal.model.StoreRequestValidator              | MAX_KEY_BYTES
            the name of a lock              | store.internal.model.LockAndMapKeyNaming                   | MAX_NAME_CHARS
            operations in a list            | store.internal.model.StoreRequestValidator              | MAX_OPERATIONS
            a result that is not            | store.internal.model.ReadAndConditionExecutor                  | MAX_RESULT_BYTES
            pending requests of one process | store.internal.client.PendingRequestQuota                  | MAX_REQUESTS
            range reads                     | store.internal.member.QueryWorker                   | MAX_QUEUED
            listeners of one process        | store.internal.client.WatchListenerExecutor       | MAX_THREADS
            nesting depth of records        | internal.foundation.records.BinaryValueWriter                 | MAX_DEPTH
            commands of one                 | internal.state.machine.ClientSessionTable                      | WINDOW
            sessions                        | internal.state.machine.ClientSessionTable                      | MAX_SESSIONS
            results that all sessions keep  | internal.state.machine.ClientSessionTable                      | MAX_BYTES
            one result that a session keeps | internal.state.machine.ClientSessionTable                      | MAX_RESULT_BYTES
            open requests of clients        | transport.tcp.internal.local.TcpSettings   | DEFAULT_MAX_CALLS
            spare threads                   | internal.foundation.world.CallbackThreadPool                  | MAX_SPARE_THREADS
            an entity key                   | entities.internal.format.EntityStringValidator               | MAX_KEY_BYTES
            what one command writes         | entities.internal.format.Batch               | MAX_COMMAND_BYTES
            a call or a query               | entities.internal.format.Batch               | MAX_BYTES
            a result, or a range            | entities.internal.rule.EntityHandlerRunner            | MAX_READ_BYTES
            a message with its compensating | entities.internal.format.Letter              | MAX_BYTES
            entries of a page               | entities.Page                                | MAX_LIMIT
            the message of a refusal        | entities.internal.format.EntityStringValidator               | MAX_REASON_CHARS
            backups that one member sends   | internal.management.backup.BackupSender                 | MAX_SESSIONS
            """)
    void aLimitIsThatOfTheCode(String what, String type, String name) throws Exception {
        assertThat(limit(what)).isEqualTo(((Number) constant(Class.forName("dev.coracle." + type), name)).longValue());
    }

    @Test
    void theStoresLimitsAreItsDefaults() {
        assertThat(new StoreLimits(limit("keys and values"), limit("history"))).isEqualTo(StoreLimits.DEFAULTS);
    }

    /** The first figure in the row that begins with some words. */
    private static long limit(String what) {
        Row row = Table.rows(page("limits"), "limit").stream()
                .filter(each -> each.text("what").startsWith(what))
                .findFirst()
                .orElseThrow(() -> new AssertionError("limits.md has no row that begins with: " + what));
        return new SizeConverter()
                .convert(row.text("limit").split("[,;] ", 2)[0].replace(",", ""));
    }

    private static void assertNames(String place, Collection<String> written, Collection<String> actual) {
        assertThat(actual.stream().filter(name -> !written.contains(name)))
                .as("%s must have a row for these", place)
                .isEmpty();
        assertThat(written.stream().filter(name -> !actual.contains(name)))
                .as("%s names these, which the code does not have", place)
                .isEmpty();
    }

    private static void assertDefault(Row row, String setting, @Nullable Object actual) {
        String text = row.text("default");
        if (!text.startsWith("`")) {
            boolean isValue = actual instanceof Number
                    || actual instanceof Boolean
                    || actual instanceof Duration
                    || actual instanceof String;
            assertThat(isValue && !Set.of("", "0").contains(String.valueOf(actual)))
                    .as("settings.md: the default of %s is `%s`, not %s", setting, actual, text)
                    .isFalse();
            return;
        }
        String written = row.code("default").get(0);
        Object value = actual instanceof Duration
                ? new DurationConverter().convert(written)
                : actual instanceof Number ? new SizeConverter().convert(written) : written;
        assertThat(value).as("settings.md: the default of %s", setting).hasToString(String.valueOf(actual));
    }

    private static Row rowWith(String column, String name) {
        return SETTINGS.stream()
                .filter(row -> row.code(column).contains(name))
                .findFirst()
                .orElseThrow();
    }

    private static List<OptionSpec> options(CommandSpec command) {
        return command.options().stream()
                .filter(option -> !option.hidden() && !option.usageHelp() && !option.versionHelp())
                .toList();
    }

    /** The first long name of each option. */
    private static List<String> names(CommandSpec command) {
        return options(command).stream()
                .flatMap(option -> Stream.of(option.names())
                        .filter(name -> name.startsWith("--"))
                        .limit(1))
                .toList();
    }

    private static String dashed(String camelCase) {
        return camelCase.replaceAll("[A-Z]", "-$0").toLowerCase(Locale.ROOT);
    }

    /** The value of a field; null if there is no such field. */
    private static @Nullable Object field(Object holder, String name) {
        try {
            return read(holder.getClass().getDeclaredField(name), holder);
        } catch (NoSuchFieldException e) {
            return null;
        }
    }

    private static Object constant(Class<?> type, String name) {
        try {
            return read(type.getDeclaredField(name), null);
        } catch (NoSuchFieldException e) {
            throw new LinkageError(type.getName() + " has no constant " + name, e);
        }
    }

    private static Object read(Field field, @Nullable Object holder) {
        try {
            field.setAccessible(true);
            return field.get(holder);
        } catch (IllegalAccessException e) {
            throw new LinkageError(field + " cannot be read", e);
        }
    }
}
