package dev.coracle.commands;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Codec;
import dev.coracle.GroupType;
import dev.coracle.Inspector;
import dev.coracle.RaftHost;
import dev.coracle.RaftHostBuilder;
import dev.coracle.StartException;
import dev.coracle.StateMachine;
import dev.coracle.StateMachine.PinnedState;
import dev.coracle.effects.ActiveStateMachine;
import dev.coracle.effects.Effects;
import dev.coracle.effects.Topic;
import dev.coracle.node.StorageException;
import dev.coracle.testsupport.Await;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

/** The commands that read or write a host's directory. */
@Timeout(120)
@Tag("slow")
class HostCommandsTest {
    private static final GroupType<String, Long, Orders> ORDERS =
            GroupType.of("orders", name -> new Orders(), Codec.utf8(), Codec.int64());

    private static final class Orders implements StateMachine<String, Long> {
        @Override
        public Long apply(String command) {
            return 0L;
        }

        @Override
        public PinnedState snapshot() {
            return out -> {};
        }

        @Override
        public void restore(InputStream in) throws IOException {
            in.readAllBytes();
        }
    }

    private String output = "";

    private int run(String... arguments) {
        StringWriter text = new StringWriter();
        PrintWriter out = new PrintWriter(text, true);
        int status = new CommandLine(CommandSpec.create())
                .addSubcommand(new DescribeCommand(new Inspector<>(Codec.utf8(), order -> "order of " + order)))
                .addSubcommand(new WalCommand())
                .addSubcommand(new ClusterCommand())
                .setOut(out)
                .setErr(out)
                .execute(arguments);
        output = text.toString();
        return status;
    }

    private static RaftHost start(Path directory) throws StartException, StorageException {
        return builder(directory).start();
    }

    private static RaftHostBuilder builder(Path directory) {
        return RaftHost.builder()
                .raftAddress("127.0.0.1:0")
                .dataDirectory(directory)
                .segmentBytes(1 << 20)
                .requestTimeout(Duration.ofSeconds(30))
                .shards("carts", ORDERS, 2);
    }

    @Test
    @Tag("slow")
    void adviceAboutZonesDoesNotFailTheStatus(@TempDir Path root) throws Exception {
        try (RaftHost first = builder(root.resolve("1")).zone("a").start();
                RaftHost second = builder(root.resolve("2"))
                        .zone("A")
                        .join(first.raftAddress())
                        .start()) {
            String at = "--at=" + second.raftAddress();
            Await.until(
                    "a healthy status with advice",
                    () -> run("cluster", "status", at) == 0 && output.contains("advice: "));
            assertThat(output).contains("differ only in case");
            assertThat(run("cluster", "placement", "--timeout=1m", at))
                    .as(output)
                    .isZero();
            assertThat(run("cluster", "groups", "--timeout=0s", at)).isEqualTo(2);
        }
    }

    @Test
    void theBackupOfRunningHostsHasAllGroups(@TempDir Path root) throws Exception {
        try (RaftHost host = start(root.resolve("host"))) {
            assertThat(run("cluster", "backup", "--at=" + host.raftAddress(), root + "/all"))
                    .as(output)
                    .isZero();
        }
        assertThat(run("cluster", "restore", "--data-dir=" + root + "/new", root + "/all"))
                .as(output)
                .isZero();
        assertThat(Inspector.groupDirectories(root.resolve("new"))).containsOnlyKeys("carts/0", "carts/1");
    }

    @Test
    void aBackupLeavesOutAGroupThatHasStopped(@TempDir Path root) throws Exception {
        Path directory = root.resolve("host");
        try (RaftHost host = builder(directory).group("audit", ORDERS).start()) {
            host.awaitLeaders(Duration.ofSeconds(30)).join();
            host.replica("audit").orElseThrow().close();
            String at = "--at=" + host.raftAddress();
            assertThat(run("cluster", "backup", at, root + "/running")).isEqualTo(1);
            assertThat(output).contains("--without");
            assertThat(run("cluster", "backup", at, "--without=audit", root + "/running"))
                    .as(output)
                    .isZero();
        }
        assertThat(run("cluster", "backup", "--from=" + directory, "--without=carts", root + "/stopped"))
                .as(output)
                .isZero();
        for (String file : List.of("running", "stopped")) {
            assertThat(run("cluster", "restore", "--data-dir=" + root + "/from-" + file, root + "/" + file))
                    .as(output)
                    .isZero();
        }
        assertThat(Inspector.groupDirectories(root.resolve("from-running"))).containsOnlyKeys("carts/0", "carts/1");
        assertThat(Inspector.groupDirectories(root.resolve("from-stopped"))).containsOnlyKeys("audit");
    }

    @Test
    @Tag("long")
    void aHostIsRemovedWithAllItsGroups(@TempDir Path root) throws Exception {
        try (RaftHost first = start(root.resolve("first"));
                RaftHost second = builder(root.resolve("second"))
                        .join(first.raftAddress())
                        .start()) {
            assertThat(run("cluster", "remove", "--at=" + first.raftAddress(), String.valueOf(second.id())))
                    .as(output)
                    .isZero();
            assertThat(first.status().groups()).allMatch(group -> group.voters().equals(List.of(first.id())));
        }
    }

    @Test
    @Tag("long")
    void theyNameTheGroupsAndTheDamagedOne(@TempDir Path root) throws Exception {
        Path directory = root.resolve("host");
        String at = directory.toString();
        try (RaftHost host = start(directory)) {
            host.client("carts/0", ORDERS).propose("tea").join();
            // The writer waits for housekeeping, so the first of these are in a file by the end.
            for (int i = 0; i < 12; i++) {
                host.client("carts/1", ORDERS).propose("x".repeat(300_000)).join();
            }
            assertThat(run("wal", "verify", at))
                    .as("this process has locked the files")
                    .isEqualTo(1);
            assertThat(output).contains("unreadable");
        }
        assertThat(run("cluster", "backup", "--from=" + at, root + "/stopped"))
                .as(output)
                .isZero();
        assertThat(run("cluster", "restore", "--data-dir=" + root + "/new", root + "/stopped"))
                .as(output)
                .isZero();
        assertThat(run("describe", "logs", "--group=carts/0", root + "/new")).isZero();
        assertThat(output).contains("order of tea");
        assertThat(run("wal", "verify", at)).as(output).isZero();
        assertThat(run("describe", "metadata", at)).isZero();
        assertThat(output).contains("a RaftHost", "carts/0: type orders", "carts/1: type orders");
        assertThat(run("describe", "metadata", "--json", at)).isZero();
        assertThat(output).contains("\"groups\":[\"carts/0\",\"carts/1\"]");
        assertThat(run("describe", "logs", at)).isZero();
        assertThat(output).contains("Declare");
        assertThat(run("describe", "logs", "--group=carts/0", at)).isZero();
        assertThat(output).contains("order of tea");
        assertThat(run("describe", "logs", "--group=carts", at)).isEqualTo(2);
        assertThat(output).contains("carts/0 to carts/1");
        assertThat(run("wal", "dump", at)).isEqualTo(2);
        assertThat(output).contains("describe logs --group");

        try (Stream<Path> files =
                Files.list(Inspector.groupDirectories(directory).get("carts/1"))) {
            Path first = files.sorted().findFirst().orElseThrow();
            byte[] bytes = Files.readAllBytes(first);
            bytes[1_000] ^= 1;
            Files.write(first, bytes);
        }
        assertThat(run("wal", "verify", at)).isEqualTo(1);
        assertThat(output).contains("damaged: group \"carts/1\".").doesNotContain("carts/0");

        for (String part : new String[] {"log", "log/wal"}) {
            assertThat(run(
                            "wal",
                            "repair",
                            "--wipe",
                            "--yes",
                            "--force",
                            directory.resolve(part).toString()))
                    .isEqualTo(1);
            assertThat(output).contains("Name the whole directory");
        }
        assertThat(run("wal", "repair", "--wipe", "--yes", at)).as(output).isZero();
        assertThat(directory.resolve("groups")).doesNotExist();
        assertThat(root.resolve("host.wiped-1/cluster")).exists();
    }

    @Test
    void replicasAreShownMovedAndDrained(@TempDir Path root) throws Exception {
        GroupType<String, Long, Orders> single = GroupType.of(
                        "single", name -> new Orders(), Codec.utf8(), Codec.int64())
                .replicas(1);
        try (RaftHost first = builder(root.resolve("first"))
                        .zone("north")
                        .group("audit", single)
                        .start();
                RaftHost second = builder(root.resolve("second"))
                        .group("audit", single)
                        .join(first.raftAddress())
                        .start()) {
            String at = "--at=" + first.raftAddress();
            assertThat(run("cluster", "pause-moves", at)).as(output).isZero();
            assertThat(run("cluster", "placement", at)).as(output).isZero();
            assertThat(output).containsPattern("1 +north +3 ").contains("moves: 0 in progress, 0 planned, paused");
            assertThat(run("cluster", "snapshot", at, "2")).as(output).isZero();
            assertThat(output).contains("carts/1").doesNotContain("audit");
            assertThat(run("cluster", "drain", at, "1")).isEqualTo(1);
            assertThat(output).contains("run `cluster resume-moves` first");

            assertThat(run("cluster", "resume-moves", at)).as(output).isZero();
            assertThat(run("cluster", "move", at, "audit", "--from=2", "--to=1"))
                    .isEqualTo(1);
            assertThat(output).contains("its replicas are on the hosts [1]");
            assertThat(run("cluster", "drain", at, "1")).as(output).isZero();
            assertThat(second.replica("audit")).isPresent();
            assertThat(run("cluster", "placement", at, "--json")).as(output).isZero();
            assertThat(output).contains("{\"name\":\"audit\",\"replicas\":1,\"leader\":\"2\",\"hosts\":[\"2\"]}");
        }
    }

    private static final class Emitting implements ActiveStateMachine<String, Long> {
        @Override
        public Long apply(String command, Effects<String> effects) {
            effects.emit(Topic.of("news", Codec.utf8()), command);
            return 0L;
        }

        @Override
        public PinnedState snapshot() {
            return out -> {};
        }

        @Override
        public void restore(InputStream in) throws IOException {
            in.readAllBytes();
        }
    }

    @Test
    void eachRestoreTellsTheLastEvents(@TempDir Path root) throws Exception {
        GroupType<String, Long, Emitting> type =
                GroupType.of("news", name -> new Emitting(), Codec.utf8(), Codec.int64());
        try (RaftHost host = RaftHost.builder()
                        .raftAddress("127.0.0.1:0")
                        .dataDirectory(root.resolve("host"))
                        .segmentBytes(1 << 20)
                        .requestTimeout(Duration.ofSeconds(30))
                        .group("a", type)
                        .group("b", type)
                        .start();
                var single = Files.newOutputStream(root.resolve("single"))) {
            String at = "--at=" + host.raftAddress();
            host.client("a", type).propose("one").join();
            host.replica("a").orElseThrow().backup(single);
            assertThat(run("cluster", "backup", at, root + "/all", "--without=b"))
                    .as(output)
                    .isZero();

            assertTellsOfA("cluster", "restore-groups", at, root + "/all", "--replace");
        }
        assertTellsOfA("cluster", "restore", root + "/all", "--data-dir=" + root + "/hosts");
        assertTellsOfA("cluster", "restore", root + "/single", "--data-dir=" + root + "/member");
        assertTellsOfA("cluster", "recover", root + "/member", "--yes");
    }

    private void assertTellsOfA(String... line) {
        assertThat(run(line)).as(output).isZero();
        assertThat(output)
                .containsOnlyOnce("source ")
                .contains("(a): the state has its events up to ", "`cluster effects --release`");
    }

    @Test
    void aGroupIsCreatedCopiedAndDeleted(@TempDir Path root) throws Exception {
        try (RaftHost host = start(root.resolve("host"))) {
            String at = "--at=" + host.raftAddress();
            assertThat(run("cluster", "create", at, "t", "--type=orders"))
                    .as(output)
                    .isZero();
            assertThat(run("cluster", "backup", at, root + "/all")).as(output).isZero();
            assertThat(run("cluster", "restore-groups", at, root + "/all", "--group=t", "--as=copy"))
                    .as(output)
                    .isZero();
            assertThat(run("cluster", "delete", at, "t", "--yes")).as(output).isZero();
            assertThat(host.groups()).containsOnlyKeys("carts/0", "carts/1", "copy");

            Map.of(
                            List.of("create", "a b", "--type=orders"), "must have 1 to 100",
                            List.of("delete", "t", "--yes"), "there is no group",
                            List.of("delete", "carts", "--yes"), "is declared by the hosts [1]",
                            List.of("repair", "copy", "--on=1"), "has not stopped",
                            List.of("recover-group", "none", "--yes"), "there is no such group",
                            List.of("restore-groups", root + "/all"), "or replace it",
                            List.of("restore-groups", root + "/host/cluster"), "needs --as and --type")
                    .forEach((arguments, reason) -> {
                        String[] line = Stream.of(List.of("cluster"), arguments, List.of(at))
                                .flatMap(List::stream)
                                .toArray(String[]::new);
                        assertThat(run(line)).as(output).isNotZero();
                        assertThat(output).contains(reason).doesNotContain("Exception");
                    });
        }
    }

    @Test
    void aCommandThatChangesNothingOrIsRefusedLeavesTheLevelAlone(@TempDir Path root) throws Exception {
        Path directory = root.resolve("host");

        Map<String, String> arguments = Map.ofEntries(
                Map.entry("move", "carts/0 --from=1 --to=2"),
                Map.entry("cancel-move", "carts/0"),
                Map.entry("drain", "1"),
                Map.entry("create", "other --type=unknown"),
                Map.entry("delete", "carts --yes"),
                Map.entry("repair", "carts/0 --on=1"),
                Map.entry("recover-group", "carts/0 --yes"),
                Map.entry("backup", root + "/all"),
                Map.entry("restore-groups", root + "/all"),
                Map.entry("remove", "9"),
                Map.entry("promote", "1"),
                Map.entry("demote", "1"),
                Map.entry("can-stop", "1"),
                Map.entry("replace", "1"),
                Map.entry("restart", "1"),
                Map.entry("snapshot", "1"),
                Map.entry("transfer", "1"),
                Map.entry("require", "--level=5"));
        // These change something by their nature, never end, or need no running host.
        Set<String> others = Set.of("pause-moves", "watch", "restore", "recover", "check-backup");
        try (RaftHost host = start(directory)) {
            host.awaitLeaders(Duration.ofSeconds(30)).join();
            Await.until(() -> Files.readString(directory.resolve("cluster")).contains("lowest-level=11"));
            String before = Files.readString(directory.resolve("cluster"));
            for (String command : new TreeSet<>(
                    new CommandLine(new ClusterCommand()).getSubcommands().keySet())) {
                if (!others.contains(command)) {
                    String line = "cluster " + command + " --at=" + host.raftAddress() + " "
                            + arguments.getOrDefault(command, "");
                    assertThat(run(line.trim().split(" ", -1)))
                            .as(line + ": " + output)
                            .isNotEqualTo(CommandLine.ExitCode.USAGE);
                    assertThat(Files.readString(directory.resolve("cluster")))
                            .as(line)
                            .isEqualTo(before);
                }
            }
        }
    }
}
