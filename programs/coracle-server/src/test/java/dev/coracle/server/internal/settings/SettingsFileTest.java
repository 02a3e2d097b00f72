package dev.coracle.server.internal.settings;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.server.MemstoreCommand;
import dev.coracle.server.internal.memstore.InMemoryMapStateMachine;
import dev.coracle.server.internal.memstore.MemstoreOptions;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;

/** Settings are understood, or refused with file, key and reason. No member is started. */
@Tag("slow")
class SettingsFileTest {
    private static final String ADDRESS = "--raft-addr=127.0.0.1:8";

    @TempDir
    private Path folder;

    private final CommandLine command = new CommandLine(new MemstoreCommand());

    /** The error for a file that is saved as Latin-1; empty if it is accepted. */
    private String error(String text, String... arguments) throws IOException {
        Path file = Files.writeString(folder.resolve("a.toml"), text, StandardCharsets.ISO_8859_1);
        List<String> all = new ArrayList<>(List.of(arguments));
        all.add("--config=" + file);
        CommandSpec spec = command.getCommandSpec();
        SettingsFile settings = (SettingsFile) spec.preprocessor();
        try {
            command.parseArgs(all.toArray(String[]::new));
            ((MemstoreOptions) spec.mixins().get("member").userObject())
                    .builder(new InMemoryMapStateMachine(), settings.config());
            return "";
        } catch (ParameterException | ConfigException | IllegalArgumentException e) {
            return settings.withSources(e.getMessage());
        }
    }

    @Test
    void everyOptionRefusesEveryWrongType() throws IOException {
        for (OptionSpec option : command.getCommandSpec().options()) {
            String key = option.names()[option.usageHelp() ? 1 : 0].substring(2).replace('-', '_');
            Class<?> type = option.auxiliaryTypes()[0];
            List<String> wrong = new ArrayList<>(List.of("{}", "[{ a = 1 }]", "[[1]]", "'\t'", "nan"));
            wrong.add(option.typeInfo().isBoolean() ? "1" : "true");
            wrong.addAll(option.isMultiValue() ? List.of() : List.of("['1', '2']"));
            wrong.addAll(
                    type == String.class || type == Path.class
                            ? List.of("1.10", "0x10")
                            : List.of("'yes'", "2020-01-01"));
            wrong.addAll(type == Path.class || option.typeInfo().isBoolean() ? List.of("''", "[]") : List.of());
            for (String value : wrong) {
                String address = key.equals("raft_addr") ? "" : "\nmemstore.raft_addr = '127.0.0.1:8'";
                assertThat(error("memstore." + key + " = " + value + address))
                        .as("%s = %s", key, value)
                        .contains("a.toml: memstore." + key);
            }
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            memstore.data_dir = "c:\\new"                          | memstore.data_dir     | control character
            memstore.data_dir = 'a\302\240b'                       | memstore.data_dir     | no-break space
            memstore.data_dir = '~/data'                           | memstore.data_dir     | only a shell
            memstore.data_dir = 'data/${NAME}'                     | memstore.data_dir     | only a shell
            memstore.data_dir = 'data '                            | memstore.data_dir     | leading or trailing spaces
            memstore.peer_addr = ''                                | memstore.peer_addr    | must not be empty
            memstore.peer_addr = []                                | memstore.peer_addr    | must not be empty
            memstore.join = []                                     | memstore.join         | must not be empty
            memstore.founders = []                                 | memstore.founders     | must not be empty
            memstore.members = []                                  | memstore.members      | must not be empty
            memstore.members = ['a:1', 'b:1']                      | memstore.members      | --members: "a:1" must be ID=HOST:PORT
            memstore.join = 'a'                                    | memstore.join         | --join:
            memstore = { peer_addr = 'a:1', join = 'b:1' }         | memstore.join         | also as memstore.peer_addr
            memstore.segment_bytes = '2GiB'                        | memstore.segment_bytes | less than 2GiB
            memstore.tick_interval = 1                             | memstore.tick_interval | above [memstore]
            raft_addr = 'a:1'                                      | raft_addr             | put it below [memstore]
            store.raft_addr = 'a:1'                                | store                 | this command reads [memstore]
            memstore.founders = ['', '']                           | memstore.founders     | must not be empty
            memstore.founders = ','                                | memstore.founders     | has no address
            memstore.companions = ['a:1']                          | memstore.companions   | was removed; set founders
            memstore.bootstrap = 'a:1'                             | memstore.bootstrap    | was removed; set founders
            memstore = { peer_addr = 'a:1', founders = ['b:1'] }   | memstore.founders     | mutually exclusive
            memstore = { peer_addr = 'a:1', cluster_config = 'b' } | memstore.peer_addr    | mutually exclusive
            memstore.request_timeout = '0s'                        | memstore.request_timeout | greater than 0
            cluster_id = 'a'; memstore.cluster_name = 'b'          | memstore.cluster_name | contradicts
            [tls]; cert_path = 'a.pem'                             | tls                   | nothing would be encrypted
            node.server_tls_config.key_path = 'a'                  | node.server_tls_config | nothing would be encrypted
            storage.log_dir = 'logs'                               | storage.log_dir       | set data_dir
            [[raft.peers]]; port = 1                               | raft.peers            | its own cluster
            node.id = 2                                            | node.id               | its own cluster
            """)
    void refusesAmbiguousValues(String text, String key, String reason) throws IOException {
        assertThat(error(text.replace(';', '\n'), ADDRESS)).contains("a.toml: " + key, reason);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            peer_addr = ['a:1']                | --peer-addr       | [a:1]
            peer_addr = 'a:1'; skip_entry = [] | --peer-addr       | [a:1]
            join = ['a:1', 'b:1']              | --peer-addr       | [a:1, b:1]
            members = ['1=127.0.0.1:8', '2=b:1'] | --cluster-config | [1=127.0.0.1:8,2=b:1]
            data_directory = 'a'               | --data-dir        | a
            advertise_address = ''; priority = 1 | --priority      | 1
            max_state_bytes = '256MiB'         | --max-state-bytes | 268435456
            max_entry_bytes = '64KiB'          | --max-entry-bytes | 65536
            segment_bytes = 8_192              | --segment-bytes   | 8192
            founders = 'a:1,b:1'               | --founders        | [a:1, b:1]
            cluster_name = 2024 # the year        | --cluster-name    | 2024
            cluster_name = 1.5                 | --cluster-name    | 1.5
            priority = '7'; web_server = ''    | --priority        | 7
            snapshot_entries = 1_000           | --snapshot-entries | 1000
            require_data = 'true'              | --require-data    | true
            request_timeout = 7                | --request-timeout | PT7S
            request_timeout = '500ms'          | --request-timeout | PT0.5S
            data_dir = 'a'; [storage]; log_dir = 'a'; tls = false; peers = [] | --data-dir | a
            """)
    void acceptsUnambiguousValues(String text, String option, String value) throws IOException {
        assertThat(error("[memstore]\n" + text.replace(';', '\n'), ADDRESS)).isEmpty();
        assertThat(command.getParseResult().matchedOption(option).<Object>getValue())
                .hasToString(value);
    }

    @Test
    void anErrorCallsAnOptionAsItWasTyped() throws IOException {
        assertThat(error("", "--raft-address=a")).startsWith("--raft-address: ");
        assertThat(error("", ADDRESS, "--data-dir=")).contains("'--data-dir'");
        assertThat(error("colour = 1", "--raft-address=a:1")).contains("colour: unknown key");
    }

    @Test
    void theSecondVariableOfAnOptionCountsUnlessTheFirstIsSet() {
        Map<String, String> environment =
                Map.of("CORACLE_JOIN", "a:1", "CORACLE_DATA_DIR", "a", "CORACLE_DATA_DIRECTORY", "b");
        assertThat(UnusedEnvironmentVariables.check(environment, command.parseArgs(ADDRESS)))
                .containsExactly("CORACLE_DATA_DIRECTORY: has no effect, since CORACLE_DATA_DIR is set");
    }

    @Test
    void anArgumentOverridesTheFile() throws IOException {
        assertThat(error("memstore.peer_addr = ''", ADDRESS, "--join=a:1", "--join=b:1"))
                .isEmpty();
        assertThat(error("memstore = { peer_addr = '', founders = ['b:1'] }", ADDRESS, "--peer-addr=a:1"))
                .isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "--data-dir=",
                "--data-dir=data\r",
                "--data-dir=\"data\"",
                "--peer-addr=",
                "--founders=",
                "--require-data=1"
            })
    void aMangledArgumentIsRefused(String argument) throws IOException {
        assertThat(error("", ADDRESS, argument)).contains(argument.substring(0, argument.indexOf('=')));
    }

    @Test
    void anExistingDirectoryKeepsItsOddName() throws IOException {
        assertThat(error("", ADDRESS, "--data-dir=" + Files.createDirectory(folder.resolve("$a "))))
                .isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"PEER_ADR", "DATA_DRI", "PEER_ADDRESS", "DATADIR", "CA_CERT", "CONFIG_FILE"})
    void aMisspelledVariableIsRefused(String name) {
        assertThatThrownBy(() ->
                        UnusedEnvironmentVariables.check(Map.of("CORACLE_" + name, "a"), command.parseArgs(ADDRESS)))
                .hasMessageStartingWith("CORACLE_" + name + ": unknown variable, did you mean");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "REPLICAS",
                "CLUSTER_SIZE",
                "CLUSTER_MODE",
                "CLUSTER_NAMESPACE",
                "CONFIGMAP",
                "KEYSPACE",
                "HOME",
                "MEMBER"
            })
    void aScriptsOwnVariableIsNotReportedAsAMisspelling(String name) {
        assertThat(UnusedEnvironmentVariables.check(Map.of("CORACLE_" + name, "3"), command.parseArgs(ADDRESS)))
                .hasSize(1);
    }

    @Test
    void emptyFoundersAreRefusedUnlessAnotherOptionSaysHowToBegin() {
        Map<String, String> environment = Map.of("CORACLE_FOUNDERS", "");
        assertThatThrownBy(() -> UnusedEnvironmentVariables.check(environment, command.parseArgs(ADDRESS)))
                .hasMessageContainingAll("CORACLE_FOUNDERS: \"\" must not be empty", "unset it");
        assertThat(UnusedEnvironmentVariables.check(environment, command.parseArgs(ADDRESS, "--join=a:1")))
                .containsExactly("CORACLE_FOUNDERS: is empty, and counts as not set");
    }

    @Test
    void otherVariablesGetAWarningAtMost() {
        Map<String, String> environment = Map.of(
                "CORACLE_PORT", "1", "CORACLE_WEB_SERVICE_HOST", "a", "CORACLE_PEER_ADDRS", "a:1", "CORACLE_CERT", "");
        assertThat(UnusedEnvironmentVariables.check(environment, command.parseArgs(ADDRESS, "--founders=a:1")))
                .containsExactly(
                        "CORACLE_CERT: is empty, and counts as not set",
                        "CORACLE_PEER_ADDRS: unknown variable, has no effect");
    }

    @Test
    void aDamagedFileIsReadOrNamed() throws IOException {
        Random random = new Random(1);
        for (int i = 0; i < 100; i++) {
            char[] text =
                    "tick_interval = '50ms'\n[memstore]\ndata_dir = \"a\\u0062\"\nfounders = ['a:1']\npriority = 0x10"
                            .toCharArray();
            text[random.nextInt(text.length)] = (char) random.nextInt(160);
            assertThat(error(new String(text), ADDRESS)).matches("(?s)|.*a\\.toml: .*");
        }
    }
}
