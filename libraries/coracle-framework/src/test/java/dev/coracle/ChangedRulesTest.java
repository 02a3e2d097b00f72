package dev.coracle;

import static dev.coracle.testsupport.Await.until;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.effects.Effects;
import dev.coracle.effects.Once;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Deployments that change the effects of a command, on real members and hosts. */
@Timeout(120)
@Tag("slow")
class ChangedRulesTest {
    private Hosts hosts;
    private HostClient client;

    @BeforeEach
    void prepare(@TempDir Path directory) {
        hosts = new Hosts(directory).withShortElectionTimeout();
        client = HostClient.builder()
                .addresses(hosts.address(1))
                .requestTimeout(Hosts.PATIENCE)
                .open();
    }

    @AfterEach
    void close() {
        client.close();
        hosts.close();
    }

    /** Also emits an event for each message, in the entries that require a version. */
    private static RaftHostBuilder emittingSince(int since, RaftHostBuilder builder) {
        GroupType<String, Long, Scripted> type = GroupType.of(
                "scripted",
                group -> new Scripted() {
                    @Override
                    public Long apply(String command, Effects<String> effects) {
                        boolean emits =
                                command.startsWith("send") && effects.entry().requiredApplicationVersion() >= since;
                        return super.apply(emits ? "emit new;" + command : command, effects);
                    }
                },
                Codec.utf8(),
                Codec.int64());
        return builder.group("buyer", type).group("shop", type);
    }

    private long count(String group, String prefix) {
        return client.client(group, Scripted.TYPE).query(prefix).join();
    }

    private void pay(long number) {
        client.client("buyer", Scripted.TYPE)
                .propose("send shop - paid", Once.key("k" + number))
                .join();
        until("payment " + number, () -> count("shop", "paid") == number);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void aChangedHostStopsAndIsUnreadyAndThePreviousApplicationStarts(int version) throws Exception {
        hosts.start(1, emittingSince(9, hosts.alone(1).applicationVersion(1)));
        pay(1);
        hosts.get(1).close();

        RaftHost changed = hosts.start(1, emittingSince(0, hosts.alone(1).applicationVersion(version)));
        assertThat(Hosts.awaitStop(changed, "buyer"))
                .contains("other effects than the log records")
                .doesNotContain("repair");
        try (ClusterClient cluster =
                ClusterClient.builder().addresses(hosts.address(1)).open()) {
            until(
                    "the host is unready",
                    () -> cluster.status().join().toString().contains("contradicts the log of \"buyer\""));
        }
        changed.close();

        hosts.start(1, emittingSince(9, hosts.alone(1).applicationVersion(1)));
        pay(2);
    }

    @Test
    void aNewRuleBeginsAtOneEntryAlsoInAReplayAndARestore() throws Exception {
        hosts.start(1, emittingSince(9, hosts.alone(1).applicationVersion(1)));
        pay(1);
        assertThatThrownBy(() -> client.require(0, 2).join()).hasMessageContaining("application version 1");
        hosts.get(1).close();
        hosts.start(1, emittingSince(2, hosts.alone(1).applicationVersion(2)));
        pay(2);
        client.require(0, 2).join();
        pay(3);
        hosts.get(1).close();

        hosts.start(1, emittingSince(2, hosts.alone(1).applicationVersion(2)));
        assertThat(count("buyer", "emit new")).isEqualTo(1);
        ByteArrayOutputStream backup = new ByteArrayOutputStream();
        client.backup(backup);
        client.restore(GroupRestore.ofHosts(new ByteArrayInputStream(backup.toByteArray()))
                .replacing());
        pay(4);
        assertThat(count("buyer", "emit new")).isEqualTo(2);
    }

    @Test
    void aLongerTimerDoesNotUndoWhatHasFollowedIt() throws Exception {
        try (var raft = member(1).start()) {
            raft.propose("reserve").join();
            until("the timer", () -> raft.query("expired", Hosts.PATIENCE).join() == 1);
        }
        assertThatThrownBy(() -> {
                    try (var raft = member(100_000).start()) {
                        raft.query("expired", Hosts.PATIENCE).join();
                    }
                })
                .hasMessageContaining("other effects than the log records");
        try (var raft = member(1).start()) {
            assertThat(raft.query("expired", Hosts.PATIENCE).join()).isEqualTo(1);
        }
    }

    @Test
    void expiredKeysGoByThemselves() throws Exception {
        try (var raft = Raft.builder(new Hosts.Sum(), Codec.int64(), Codec.int64())
                .raftAddress(hosts.address(1))
                .dataDirectory(hosts.directory(1))
                .keepKeys(Duration.ofSeconds(1))
                .start()) {
            raft.propose(1L, Once.key("k")).join();
            until("no key is left", () -> raft.effectsStatus().keys() == 0);
        }
    }

    private RaftBuilder<String, Long, Scripted> member(long millis) {
        Scripted machine = new Scripted() {
            @Override
            public Long apply(String command, Effects<String> effects) {
                return super.apply(command.equals("reserve") ? "after t " + millis + " expired" : command, effects);
            }
        };
        return Raft.builder(machine, Codec.utf8(), Codec.int64())
                .raftAddress(hosts.address(1))
                .dataDirectory(hosts.directory(1))
                .segmentBytes(64 << 10)
                .requestTimeout(Hosts.PATIENCE);
    }
}
