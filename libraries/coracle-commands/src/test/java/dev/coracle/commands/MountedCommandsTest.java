package dev.coracle.commands;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Codec;
import dev.coracle.DiskStateMachine;
import dev.coracle.GroupType;
import dev.coracle.Inspector;
import dev.coracle.Raft;
import dev.coracle.RaftBuilder;
import dev.coracle.RaftHost;
import dev.coracle.StateMachine;
import dev.coracle.testsupport.Await;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/** The commands in the command line of an application, with its own commands decoded. */
@Timeout(60)
class MountedCommandsTest {
    @Command(name = "shop")
    private static final class Shop {}

    private static final class Orders implements StateMachine<String, Long> {
        private long count;

        @Override
        public Long apply(String command) {
            return ++count;
        }

        @Override
        public PinnedState snapshot() {
            return out -> out.write(new byte[(int) count * 20_000_000]);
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
        int status = new CommandLine(new Shop())
                .addSubcommand(new ClusterCommand())
                .addSubcommand(new DescribeCommand(new Inspector<>(Codec.utf8(), order -> "order of " + order)))
                .addSubcommand(new WalCommand())
                .setOut(out)
                .setErr(out)
                .execute(arguments);
        output = text.toString();
        return status;
    }

    private static RaftBuilder<String, Long, Orders> member(Path directory) {
        return Raft.builder(new Orders(), Codec.utf8(), Codec.int64())
                .raftAddress("127.0.0.1:0")
                .dataDirectory(directory)
                .segmentBytes(1 << 20);
    }

    @Test
    @Tag("long")
    void theGroupsOfHostsAreListedWorstFirst(@TempDir Path directory) throws Exception {
        GroupType<String, Long, Orders> type = GroupType.of(
                "orders",
                group -> {
                    if (group.equals("shop/51")) {
                        throw new IllegalStateException("no\u001b[2J\nroom");
                    }
                    return new Orders();
                },
                Codec.utf8(),
                Codec.int64());
        try (RaftHost host = RaftHost.builder()
                .raftAddress("127.0.0.1:0")
                .dataDirectory(directory)
                .segmentBytes(4 << 20)
                .shards("shop", type, 52)
                .start()) {
            host.awaitLeaders(Duration.ofSeconds(50)).join();
            String at = "--at=" + host.raftAddress();
            assertThat(run("cluster", "groups", at)).isEqualTo(1);
            assertThat(output)
                    .containsPattern("voter +51 +0 +1 +\\d+")
                    .containsPattern("TOLERATES\\Rshop/51 +orders +stopped +none")
                    .contains("groups: 52; the 50 worst", "a replica that is not running: 1", "no\\u001b[2J")
                    .doesNotContain("\u001b");
            assertThat(output.lines().filter(line -> line.matches("shop/\\d+ .*")))
                    .hasSize(50);
            assertThat(run("cluster", "groups", "shop/7", at)).isZero();
            assertThat(output).containsPattern("1 +orders +running +1 ");
            assertThat(run("cluster", "groups", "shop/7", "--json", at)).isZero();
            assertThat(output).contains("\"replicas\":[{\"host\":\"1\",\"name\":\"shop/7\"");
            assertThat(run("cluster", "groups", "shop", at)).isEqualTo(1);
            assertThat(output).contains("groups: 52");
            assertThat(run("cluster", "shards", "shop/52", at)).isEqualTo(1);
            assertThat(output).contains("there is no group \"shop/52\"; the groups are shop/0 to shop/51");
            assertThat(run("cluster", "groups", "--at=nowhere")).isEqualTo(2);
            assertThat(output).startsWith("--at: ");
            assertThat(run("cluster", "balance", at)).as(() -> output).isZero();
            assertThat(output).contains("leaders moved: 0");

            assertThat(run("cluster", "status", at)).isEqualTo(1);
            assertThat(output).contains("its replica of \"shop/51\" has stopped");
            assertThat(run("cluster", "add", at)).isZero();
            assertThat(output).contains("the same groups").doesNotContain("memstore");
            assertThat(run("cluster", "transfer", "1", at)).isZero();
            assertThat(run("cluster", "transfer", "1", "--group=shop/7", at)).isZero();
            assertThat(run("cluster", "verify", "--group=shop/7,shop/8", at))
                    .as(() -> output)
                    .isZero();
            assertThat(output).contains("shop/7: all members agree", "shop/8: all members agree");
            assertThat(run("cluster", "snapshot", "1", at)).isEqualTo(1);
            assertThat(output)
                    .contains(
                            "shop/51: the replica of \"shop/51\" on host 1 is not running",
                            "shop/9: host 1 has a snapshot");
            assertThat(run("cluster", "restart", "1", "--group=shop/51", at)).isEqualTo(1);
            assertThat(output).contains("cannot be created").doesNotContain("\u001b");
            assertThat(run("cluster", "can-stop", "1", at)).as(() -> output).isZero();
            assertThat(output).contains("member 1 may stop now", "has only one voter", "more groups");
            assertThat(run("cluster", "can-stop", "1", "--new-volume", "--json", at))
                    .isEqualTo(1);
            assertThat(output).contains("\"canStop\":false", "its last copy on member 1");
            assertThat(run("cluster", "remove", host.raftAddress(), at)).isEqualTo(2);
            assertThat(output).contains("is not an ID");
        }
    }

    @Test
    @Tag("slow")
    void aSingleMemberHasNoGroups(@TempDir Path directory) throws Exception {
        try (var member = member(directory).start()) {
            assertThat(run("cluster", "groups", "--at=" + member.raftAddress())).isEqualTo(1);
            assertThat(output).contains("single members, which have no groups");
            assertThat(run("cluster", "snapshot", "1", "--group=carts", "--at=" + member.raftAddress()))
                    .isEqualTo(1);
            assertThat(output).contains("--group is for hosts");
        }
    }

    @Test
    @Tag("slow")
    void theStatusShowsATransferWhileItLasts(@TempDir Path one, @TempDir Path two) throws Exception {
        try (var leader =
                member(one).catchUpEntries(0).snapshotBytesPerSecond(1 << 20).start()) {
            String at = "--at=" + leader.raftAddress();
            try (var joined =
                    member(two).learner(true).join(leader.raftAddress()).start()) {
                // The leader retains its log for a new member, until it takes a snapshot that the member has reached.
                joined.openSession().join();
                Await.until("the learner", () -> {
                    var status = leader.status();
                    return status.progress().stream().allMatch(peer -> peer.match() == status.lastIndex());
                });
                leader.snapshot().join();
            }
            leader.propose("a table").join();
            leader.snapshot().join();
            try (var learner = member(two).start()) {
                awaitStatus(
                        at,
                        "(?s).*member 2 is receiving the snapshot at \\d+ from member 1: [\\d.]+ [KM]iB of 19 MiB.*");
                run("cluster", "status", "--json", at);
                assertThat(output)
                        .containsPattern("\"receiver\":\"2\",\"index\":\\d+,\"sentBytes\":\\d+,\"totalBytes\":20000");
                assertThat(run("cluster", "remove", String.valueOf(learner.id()), at))
                        .isZero();
                awaitStatus(at, "(?s)(?!.*receives).*");
            }
        }
    }

    /** One file that is long enough for a backup to begin before its damage shows. */
    private static final class Catalog implements DiskStateMachine<String, Long> {
        private Path file;

        @Override
        public void open(Path directory) throws IOException {
            file = directory.resolve("catalog");
            if (!Files.exists(file)) {
                Files.write(file, new byte[3 << 20]);
            }
        }

        @Override
        public Long apply(String command) {
            return 0L;
        }

        @Override
        public void checkpoint(Path target) throws IOException {
            Files.createLink(Files.createDirectory(target).resolve("catalog"), file);
        }

        @Override
        public boolean neverChanges(String name) {
            return true;
        }

        @Override
        public void close() {}
    }

    private static RaftBuilder<String, Long, Catalog> onDisk(Path directory) {
        return Raft.builder(new Catalog(), Codec.utf8(), Codec.int64())
                .raftAddress("127.0.0.1:0")
                .dataDirectory(directory)
                .segmentBytes(1 << 20);
    }

    @Test
    @Tag("slow")
    void aBackupThatMeetsDamageIsFetchedFromAnotherMember(@TempDir Path root) throws Exception {
        try (var one = onDisk(root.resolve("one")).start();
                var two = onDisk(root.resolve("two")).join(one.raftAddress()).start()) {
            one.snapshot().join();
            Path catalog = root.resolve("one/state/catalog");
            Files.write(catalog, new byte[] {1}, StandardOpenOption.WRITE);
            Files.setLastModifiedTime(catalog, FileTime.fromMillis(0));

            String at = "--at=" + one.raftAddress() + "," + two.raftAddress();
            int status = run("cluster", "backup", root.resolve("backup").toString(), at);

            assertThat(output).contains("the backup is restarting", "catalog does not match its checksum");
            assertThat(status).isZero();
            assertThat(run(
                            "cluster",
                            "restore",
                            root.resolve("backup").toString(),
                            "--data-dir=" + root.resolve("new")))
                    .isZero();
            awaitStatus(at, "(?s).*member 1: it cannot send snapshots or backups.*");
        }
    }

    @Test
    @Tag("slow")
    void theLevelInTheStatusStillTellsWhichMachinesAreOnDisk(@TempDir Path root) throws Exception {
        try (var heap = member(root.resolve("heap")).start();
                var disk = onDisk(root.resolve("disk")).start()) {
            run("cluster", "status", "--json", "--at=" + heap.raftAddress());
            assertThat(output).contains("\"formatLevel\":11,", "\"onDisk\":false");
            run("cluster", "status", "--json", "--at=" + disk.raftAddress());
            assertThat(output).contains("\"formatLevel\":11,", "\"onDisk\":true");
        }
    }

    private void awaitStatus(String at, String pattern) throws InterruptedException {
        do {
            if (Thread.interrupted()) {
                throw new InterruptedException(output);
            }
            run("cluster", "status", at);
        } while (!output.matches(pattern));
    }

    @Test
    void anApplicationHasThemAsItsOwn(@TempDir Path directory) throws Exception {
        try (Raft<String, Long, Orders> raft = member(directory).start()) {
            raft.propose("two chairs").join();
            assertThat(run("cluster", "status", "--at", raft.raftAddress())).isZero();
            assertThat(run("cluster", "members", "--at", raft.raftAddress(), "--cluster-name", "default"))
                    .isZero();
            String backup = directory.resolve("backup").toString();
            assertThat(run("cluster", "backup", backup, "--at", raft.raftAddress(), "--cluster-name", "other"))
                    .isOne();
            assertThat(output).contains("\"other\" is not the name of the cluster there");
            assertThat(run("describe", "node", raft.raftAddress())).isZero();
            assertThat(output)
                    .startsWith("Outline\n  node_id      1\n  leader_id    1\n")
                    .contains("\nPersistence Info\n", "\nProgress Info\n", "\nRaftLog Info\n  committed    ");
            assertThat(run("describe", "node", "--json", raft.raftAddress())).isZero();
            assertThat(output).startsWith("{\"node_id\":1,");
        }
        assertThat(run("describe", "logs", directory.toString())).isZero();
        assertThat(output).contains("shop: found log", "| order of two chairs ");
        assertThat(run("wal", "verify", directory.toString())).isZero();
        assertThat(run("cluster", "recover", directory.resolve("none").toString()))
                .isOne();
        assertThat(output).startsWith("shop: ");
    }
}
