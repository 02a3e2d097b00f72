package dev.coracle.commands;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Codec;
import dev.coracle.EntryInfo;
import dev.coracle.GroupType;
import dev.coracle.Raft;
import dev.coracle.RaftBuilder;
import dev.coracle.RaftHost;
import dev.coracle.RaftHostBuilder;
import dev.coracle.StateMachine;
import dev.coracle.internal.access.FrameworkAccess;
import dev.coracle.internal.foundation.settings.CompatibilityVersion;
import dev.coracle.testsupport.Ports;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

/** The commands that show, raise or keep the level of members and hosts without effects. */
@Tag("slow")
@Timeout(120)
class LevelCommandsTest {
    private static final GroupType<String, Long, LevelReporter> TYPE =
            GroupType.of("reporter", name -> new LevelReporter(), Codec.utf8(), Codec.int64());

    private static final class LevelReporter implements StateMachine<String, Long> {
        private long level;

        @Override
        public Long apply(String command) {
            return level;
        }

        @Override
        public Long apply(String command, EntryInfo entry) {
            level = entry.requiredLevel();
            return level;
        }

        @Override
        public PinnedState snapshot() {
            byte[] state = Codec.int64().encode(level);
            return out -> out.write(state);
        }

        @Override
        public void restore(InputStream in) throws IOException {
            level = Codec.int64().decode(in.readAllBytes());
        }
    }

    private final String address = Ports.address();

    @TempDir
    Path root;

    @Test
    void groupsFollowTheirHostsAndRestoresKeepTheLevelOfTheirData() throws Exception {
        RaftHostBuilder released = host("host");
        FrameworkAccess.get().claimLevel(released, 10);
        try (RaftHost host = released.start()) {
            host.create("old", TYPE).join();
            assertThat(levelOf(host, "old")).isLessThan(11);
        }
        try (RaftHost host = host("host").start()) {
            assertThat(levelOf(host, "old")).isLessThan(11);
            assertThat(online("status")).contains("rollback to level 10: possible until 2", "in 6 d 23 h");
            assertThat(online("status")).contains("release " + CompatibilityVersion.RELEASE + ", ");
            assertThat(online("status", "--json"))
                    .contains(
                            "\"rollbackEnds\":", "\"requiredLevel\":10", "\"release\":" + CompatibilityVersion.RELEASE);
            online("backup", backup("10"));

            online("require", "--level=11");
            assertThat(online("status")).doesNotContain("rollback");
            assertThat(levelOf(host, "old")).isEqualTo(11);
            host.create("new", TYPE).join();
            assertThat(levelOf(host, "new")).isEqualTo(11);
            online("backup", backup("11"));
        }
        for (String level : new String[] {"10", "11"}) {
            run("restore", backup(level), "--data-dir=" + root.resolve(level));
            try (RaftHost host = host(level).start()) {
                assertThat(levelOf(host, "old")).hasToString(level);
                assertThat(host.reports().join().get(0).requiredLevel()).hasToString(level);
            }
            String empty = "empty-" + level;
            run("restore", backup(level), "--without-groups", "--data-dir=" + root.resolve(empty));
            try (RaftHost host = host(empty).start()) {
                host.awaitLeaders(Duration.ofSeconds(30)).join();
                online("restore-groups", backup(level));
                assertThat(levelOf(host, "old")).hasToString(level);
            }
        }
        try (RaftHost host = host("10").start()) {
            assertThat(levelOf(host, "old")).isEqualTo(10);
            assertThat(run(1, "restore-groups", backup("11"), "--group=new", "--at=" + address))
                    .contains("nothing was restored", "`cluster require --level 11`");
            assertThat(online("status")).contains("rollback to level 10");
            online("require", "--level=11");
            online("restore-groups", backup("11"), "--group=new");
            assertThat(levelOf(host, "new")).isEqualTo(11);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {10, 11})
    void aRecoveryKeepsTheLevelOfItsData(int level) throws Exception {
        var founder = member();
        FrameworkAccess.get().claimLevel(founder, level);
        try (var raft = founder.start()) {
            raft.propose("").join();
        }
        run("recover", root.resolve("member").toString(), "--yes");
        try (var raft = member().start()) {
            assertThat(raft.propose("").join() == 11).isEqualTo(level == 11);
            assertThat(raft.reports().join().get(0).rollbackRemaining().isZero())
                    .isEqualTo(level == 11);
        }
    }

    private RaftBuilder<String, Long, LevelReporter> member() {
        return Raft.builder(new LevelReporter(), Codec.utf8(), Codec.int64())
                .raftAddress(address)
                .dataDirectory(root.resolve("member"))
                .segmentBytes(1 << 20)
                .requestTimeout(Duration.ofSeconds(30));
    }

    private String backup(String level) {
        return root.resolve(level + ".backup").toString();
    }

    private RaftHostBuilder host(String directory) {
        return RaftHost.builder()
                .raftAddress(address)
                .dataDirectory(root.resolve(directory))
                .segmentBytes(1 << 20)
                .requestTimeout(Duration.ofSeconds(30))
                .type(TYPE);
    }

    private static long levelOf(RaftHost host, String group) {
        host.awaitLeaders(Duration.ofSeconds(30)).join();
        return host.client(group, TYPE).propose("").join();
    }

    private String online(String... arguments) {
        return run(Stream.concat(Stream.of(arguments), Stream.of("--at=" + address))
                .toArray(String[]::new));
    }

    private static String run(String... arguments) {
        return run(0, arguments);
    }

    private static String run(int expectedStatus, String... arguments) {
        StringWriter text = new StringWriter();
        PrintWriter out = new PrintWriter(text, true);
        int status = new CommandLine(CommandSpec.create())
                .addSubcommand(new ClusterCommand())
                .setOut(out)
                .setErr(out)
                .execute(Stream.concat(Stream.of("cluster"), Stream.of(arguments))
                        .toArray(String[]::new));
        assertThat(status).as(text.toString()).isEqualTo(expectedStatus);
        return text.toString();
    }
}
