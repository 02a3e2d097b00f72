package dev.coracle.server.internal.settings;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.Member;
import dev.coracle.server.internal.base.NetworkAddressParser;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ConfigTest {
    @TempDir
    private Path folder;

    @Test
    void readsTheFileOfRaftify() throws Exception {
        RaftifyConfig config = read(file("""
                save_compacted_logs = false
                compacted_log_size_threshold = 1073741824

                [raft_config]
                tick_interval = 0.25
                election_tick = 20
                heartbeat_tick = 3
                omit_heartbeat_log = true
                """));
        assertThat(config.tickInterval()).isEqualTo(Duration.ofMillis(250));
        assertThat(config.electionTicks()).isEqualTo(20);
        assertThat(config.heartbeatTicks()).isEqualTo(3);
        assertThat(config.warnings()).isEmpty();
    }

    @Test
    void readsTheTablesOfRaftifysOwnSettings() throws Exception {
        Path file = file("""
                [node]
                id = 1
                [raft]
                election_tick = 20
                heartbeat_tick = 3
                max_size_per_msg = 1048576
                [storage]
                log_dir = "./logs"
                [cluster]
                cluster_id = "blue"
                tick_interval = 0.05
                snapshot_interval = 60
                [tls]
                cert_path = "/path/cert"
                """);
        RaftifyConfig config = read(file);
        assertThat(config.tickInterval()).isEqualTo(Duration.ofMillis(50));
        assertThat(config.electionTicks()).isEqualTo(20);
        assertThat(config.heartbeatTicks()).isEqualTo(3);
        assertThat(config.snapshotInterval()).isEqualTo(Duration.ofMinutes(1));
        assertThat(config.clusterName()).isEqualTo("blue");
        assertThat(config.warnings())
                .containsExactlyInAnyOrder(
                        file + ": node.id: has no effect here",
                        file + ": raft.max_size_per_msg: has no effect here",
                        file + ": storage.log_dir: has no effect here",
                        file + ": tls: has no effect here");
    }

    @Test
    void aSettingStandsInOnePlace() throws Exception {
        Path file = file("tick_interval = 1\nraft_config.tick_interval = 2");
        assertThatThrownBy(() -> read(file))
                .hasMessage(file + ": raft_config.tick_interval: 2 is set twice, also as tick_interval; keep one");
    }

    @Test
    void aFileIsReadAsItWasSaved() throws Exception {
        String text = "# Réglages\n[raft_config]\nelection_tick = 7\n";
        List<byte[]> saved = List.of(
                ("\ufeff" + text).getBytes(StandardCharsets.UTF_8),
                text.replace("\n", "\r\n").getBytes(StandardCharsets.UTF_8),
                text.replace("\n", "\r").getBytes(StandardCharsets.UTF_8),
                text.replace(" =", "\u00a0=").getBytes(StandardCharsets.UTF_8));
        Path file = folder.resolve("saved.toml");
        for (byte[] bytes : saved) {
            Files.write(file, bytes);
            assertThat(read(file).electionTicks()).isEqualTo(7);
        }
        for (Charset other : List.of(StandardCharsets.UTF_16, StandardCharsets.ISO_8859_1)) {
            Files.writeString(file, text, other);
            assertThatThrownBy(() -> read(file))
                    .isInstanceOf(ConfigException.class)
                    .hasMessage(file + ": is not text in UTF-8; save it as UTF-8");
        }
    }

    @Test
    void omittedSettingsHaveTheFrameworksDefaults() throws Exception {
        assertThat(read(file(""))).isEqualTo(RaftifyConfig.DEFAULT);
        RaftifyConfig config = read(file("[raft_config]\nheartbeat_tick = 2\n"));
        assertThat(config.heartbeatTicks()).isEqualTo(2);
        assertThat(config.electionTicks()).isEqualTo(10);
    }

    @Test
    void warnsAboutUnsupportedSettings() throws Exception {
        Path file = file("save_compacted_logs = true\n[raft_config]\nomit_heartbeat_log = false\n");
        assertThat(read(file).warnings())
                .hasSize(2)
                .allMatch(warning -> warning.startsWith(file + ": "))
                .anyMatch(warning -> warning.contains("save_compacted_logs"))
                .anyMatch(warning -> warning.contains("omit_heartbeat_log"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            save_compacted_log = true                             | save_compacted_log: unknown key, did you mean save_compacted_logs?
            raft_config.election_ticks = 5                        | raft_config.election_ticks: unknown key, did you mean election_tick?
            Tick-Interval = 5                                     | Tick-Interval: unknown key, did you mean tick_interval?
            colour = 5                                            | colour: unknown key, options belong below [memstore],
            raft_config = 5                                       | raft_config: 5 must be a table
            save_compacted_logs = 1                               | save_compacted_logs: 1 must be true or false
            save_compacted_logs = 'true'                          | save_compacted_logs: "true" must be true or false
            compacted_log_size_threshold = 0                      | compacted_log_size_threshold: 0 must be a whole number
            compacted_log_size_threshold = 99999999999999999999   | must be a whole number from 1 to 9223372036854775807
            raft_config.tick_interval = 0                         | raft_config.tick_interval: 0 must be a number from 0.001 to 60
            raft_config.tick_interval = -0.1                      | must be a number from 0.001 to 60
            raft_config.tick_interval = nan                       | must be a number from 0.001 to 60
            raft_config.tick_interval = inf                       | must be a number from 0.001 to 60
            raft_config.tick_interval = '0.1'                     | must be a number from 0.001 to 60
            raft_config.election_tick = 3.5                       | raft_config.election_tick: 3.5 must be a whole number
            raft_config.election_tick = 1                         | raft_config.election_tick: 1 must be a whole number from 2
            raft_config.heartbeat_tick = 0                        | raft_config.heartbeat_tick: 0 must be a whole number from 1
            raft_config.heartbeat_tick = 10                       | heartbeat_tick: 10 must be less than election_tick, 10
            raft_config = { election_tick = 4, heartbeat_tick = 4 } | election_tick: 4 must be greater than heartbeat_tick, 4
            raft_config.omit_heartbeat_log = 'no'                 | omit_heartbeat_log: "no" must be true or false
            save_compacted_logs =                                 | line 1, column
            [raft_config                                          | line 1, column
            """)
    void settingsThatBreakARuleAreRefused(String text, String complaint) throws IOException {
        Path file = file(text);
        assertThatThrownBy(() -> read(file))
                .isInstanceOf(ConfigException.class)
                .hasMessageStartingWith(file + ": ")
                .hasMessageContaining(complaint)
                .hasMessageNotContaining("\n");
    }

    @Test
    void readsTheMembersOfRaftify() throws Exception {
        assertThat(ClusterConfigParser.read(file("""
                [[raft.peers]]
                ip = "127.0.0.1"
                port = 60061
                node_id = 1
                role = "leader"

                [[raft.peers]]
                ip = "::1"
                port = 60062
                node_id = 2
                role = "voter"

                [[raft.peers]]
                ip = "127.0.0.1"
                port = 60063
                node_id = 3
                role = "learner"
                """)))
                .containsExactly(
                        new Member(1, "127.0.0.1:60061", Member.Role.LEADER),
                        new Member(2, "[::1]:60062", Member.Role.VOTER),
                        new Member(3, "127.0.0.1:60063", Member.Role.LEARNER));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            ip = '127.0.0.1', port = 1, node_id = 1                                     | raft.peers[1].role: is missing
            port = 1, node_id = 1, role = 'voter'                                       | raft.peers[1].ip: is missing
            ip = 'localho:1', port = 1, node_id = 1, role = 'voter'                     | raft.peers[1].ip: "localho:1" must be an IPv4
            ip = '127.0.0.256', port = 1, node_id = 1, role = 'voter'                   | raft.peers[1].ip: "127.0.0.256" must be
            ip = ':::1', port = 1, node_id = 1, role = 'voter'                          | raft.peers[1].ip: ":::1" must be
            ip = 1, port = 1, node_id = 1, role = 'voter'                               | raft.peers[1].ip: 1 must be a string
            ip = '127.0.0.1', port = 0, node_id = 1, role = 'voter'                     | raft.peers[1].port: 0 must be
            ip = '127.0.0.1', port = 65536, node_id = 1, role = 'voter'                 | raft.peers[1].port: 65536 must be
            ip = '127.0.0.1', port = 1, node_id = 0, role = 'voter'                     | raft.peers[1].node_id: 0 must be
            ip = '127.0.0.1', port = 1, node_id = -1, role = 'voter'                    | raft.peers[1].node_id: -1 must be
            ip = '127.0.0.1', port = 1, node_id = 9, role = 'voter'                     | raft.peers[1].node_id: 9 is a duplicate
            ip = '127.0.0.1', port = 9, node_id = 1, role = 'voter'                     | raft.peers[1].port: 9 makes 127.0.0.1:9
            ip = '127.0.0.1', port = 1, node_id = 1, role = 'leader'                    | raft.peers[1].role: "leader" is a duplicate
            ip = '127.0.0.1', port = 1, node_id = 1, role = 'king'                      | raft.peers[1].role: "king" must be leader, voter
            ip = '127.0.0.1', port = 1, node_id = 1, role = 'voter', name = 'x'         | raft.peers[1].name: unknown key
            """)
    void membersThatBreakARuleAreRefused(String peer, String complaint) throws IOException {
        String first = "{ ip = '127.0.0.1', port = 9, node_id = 9, role = 'leader' }";
        Path file = file("raft.peers = [ " + first + ", { " + peer + " } ]");
        assertThatThrownBy(() -> ClusterConfigParser.read(file))
                .isInstanceOf(ConfigException.class)
                .hasMessageStartingWith(file + ": ")
                .hasMessageContaining(complaint);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "[raft]", "raft.peers = []"})
    void aFileWithoutMembersIsRefused(String text) throws IOException {
        Path file = file(text);
        assertThatThrownBy(() -> ClusterConfigParser.read(file)).hasMessageContaining("raft.peers: is missing");
    }

    @Test
    void learnersAloneAreRefused() throws IOException {
        Path file = file("raft.peers = [ { ip = '127.0.0.1', port = 9, node_id = 9, role = 'learner' } ]");
        assertThatThrownBy(() -> ClusterConfigParser.read(file)).hasMessageContaining("all are learners");
    }

    @Test
    void aFileThatCannotBeReadIsNamed() throws IOException {
        Path missing = folder.resolve("missing.toml");
        assertThatThrownBy(() -> read(missing)).hasMessage(missing + ": there is no such file");
        assertThatThrownBy(() -> read(folder)).hasMessageStartingWith(folder + ": cannot be read");
        Path large = folder.resolve("large.toml");
        Files.write(large, new byte[(1 << 20) + 1]);
        assertThatThrownBy(() -> read(large)).hasMessageContaining("must be at most 1048576");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"", "host", ":1", "host:", "host:65536", "host:123456", "::1:80", "[::1]", "a b:1", "h/x:1"})
    void addressesThatAreNoneAreRefused(String text) {
        assertThatThrownBy(() -> NetworkAddressParser.parse("--raft-addr", text))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageStartingWith("--raft-addr: \"" + text + "\" must be host:port");
    }

    @Test
    void addressesPrintAsTheyAreWritten() {
        for (String text : new String[] {"127.0.0.1:0", "localhost:65535", "[::1]:80", "node-1.example:7"}) {
            assertThat(NetworkAddressParser.parse("--raft-addr", text)).hasToString(text);
        }
    }

    @ParameterizedTest
    @CsvSource({"ip, localhost", "host, coracle-0.coracle", "host, 1a.example.", "host, 127.0.0.1"})
    void membersMayHaveHostNames(String key, String host) throws Exception {
        Path file = file("raft.peers = [{ %s = '%s', port = 9, node_id = 1, role = 'voter' }]".formatted(key, host));
        assertThat(ClusterConfigParser.read(file)).containsExactly(Member.voter(1, host + ":9"));
    }

    @Test
    void durationsMayHaveUnits() throws Exception {
        RaftifyConfig config = read(file("tick_interval = '50ms'\nsnapshot_interval = '1h30m'"));
        assertThat(config.tickInterval()).hasMillis(50);
        assertThat(config.snapshotInterval()).hasMinutes(90);
        assertThatThrownBy(() -> read(file("tick_interval = '2m'"))).hasMessageContaining("from 0.001 to 60");
    }

    private static RaftifyConfig read(Path file) throws ConfigException {
        return RaftifyConfig.read(RaftifyConfig.top(file, "memstore", List.of()));
    }

    private Path file(String text) throws IOException {
        return Files.writeString(folder.resolve("test.toml"), text);
    }
}
