package dev.coracle.commands;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.coracle.BackupSummary;
import dev.coracle.BackupTarget;
import dev.coracle.Codec;
import dev.coracle.GroupType;
import dev.coracle.Raft;
import dev.coracle.RaftHost;
import dev.coracle.RaftHostBuilder;
import dev.coracle.StateMachine;
import dev.coracle.testsupport.Await;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

@Tag("slow")
@Timeout(200)
class BackupScheduleAndRehearsalTest {
    private static final GroupType<Long, Long, Echo> ECHO =
            GroupType.of("echo", name -> new Echo(), Codec.int64(), Codec.int64());

    @TempDir
    private Path root;

    private static class Echo implements StateMachine<Long, Long> {
        @Override
        public Long apply(Long command) {
            return command;
        }

        @Override
        public PinnedState snapshot() {
            return out -> out.write(1);
        }

        @Override
        public void restore(InputStream in) throws IOException {
            in.readAllBytes();
        }
    }

    /** Returns the exit status, followed by the output. */
    private static String run(Object... arguments) {
        StringWriter text = new StringWriter();
        PrintWriter out = new PrintWriter(text, true);
        int status = new CommandLine(new ClusterCommand())
                .setOut(out)
                .setErr(out)
                .execute(Stream.of(arguments).map(Object::toString).toArray(String[]::new));
        return status + " " + text;
    }

    private RaftHostBuilder host(String name) {
        return RaftHost.builder()
                .shards("echo", ECHO, 2)
                .raftAddress("127.0.0.1:0")
                .dataDirectory(root.resolve(name))
                .segmentBytes(1 << 20)
                .requestTimeout(Await.TIMEOUT)
                .backupEvery(Duration.ofSeconds(1))
                .backupKeep(1000)
                .backupDirectory(root.resolve("backups"));
    }

    private static void awaitStatus(String address, String text) {
        Await.untilAsserted(() -> assertThat(run("status", "--at", address)).contains(text));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aScheduledBackupIsCheckedRehearsedAndReleased(boolean withoutGroups) throws Exception {
        try (RaftHost original = host("original").start()) {
            awaitStatus(original.raftAddress(), "does not exist; create or mount it");
            awaitStatus(original.raftAddress(), "no known backup");
            Files.createDirectory(root.resolve("backups"));
            awaitStatus(original.raftAddress(), "last backup: ");
            assertThat(run("status", "--json", "--at", original.raftAddress())).contains("lastBackup");
        }
        Path file;
        try (Stream<Path> files = Files.list(root.resolve("backups"))) {
            file = files.filter(path -> path.toString().endsWith(".backup"))
                    .findAny()
                    .orElseThrow();
        }
        assertThat(run("check-backup", file)).startsWith("0 ").contains("intact", "groups: 2");
        checkDamagedCopies(Files.readAllBytes(file));

        String into = "--data-dir=" + root.resolve("copy");
        assertThat(run("restore", file, into, "--rehearsal", "--publish")).contains("must not be given with --publish");
        assertThat(run("restore", file, into, "--rehearsal", "--without-groups=" + withoutGroups))
                .startsWith("0 this cluster is a rehearsal");
        try (RaftHost copy = host("copy").start()) {
            String at = "--at=" + copy.raftAddress();
            if (withoutGroups) {
                assertThat(run("restore-groups", file, at)).startsWith("0 ");
            }
            awaitStatus(copy.raftAddress(), "is a rehearsal");
            assertThat(run("effects", at, "--release", "--group=echo/0")).contains("is a rehearsal");
            assertThat(copy.lastBackup()).isEmpty();
            assertThat(run("effects", at, "--release")).startsWith("0 the rehearsal has ended");
            awaitStatus(copy.raftAddress(), "last backup: ");
        }
    }

    private void checkDamagedCopies(byte[] backup) throws IOException {
        Path truncated = Files.write(root.resolve("truncated"), Arrays.copyOf(backup, backup.length - 1));
        assertThat(run("check-backup", truncated)).startsWith("1 ");
        for (int i = 0; i < backup.length; i++) {
            byte[] flipped = backup.clone();
            flipped[i] ^= (byte) (1 << (i % 8));
            for (byte[] damaged : List.of(flipped, Arrays.copyOf(backup, i))) {
                assertThatIOException()
                        .as("byte %d", i)
                        .isThrownBy(() -> BackupSummary.check(new ByteArrayInputStream(damaged)));
            }
        }
    }

    @Test
    void aMemberIsRestoredAsARehearsal() throws Exception {
        var member = Raft.builder(new Echo(), Codec.int64(), Codec.int64())
                .raftAddress("127.0.0.1:0")
                .segmentBytes(1 << 20);
        Path file = root.resolve("manual.backup");
        try (var original = member.dataDirectory(root.resolve("original")).start()) {
            assertThat(run("backup", file, "--at", original.raftAddress())).startsWith("0 ");
        }
        assertThat(run("restore", file, "--data-dir", root.resolve("copy"), "--rehearsal"))
                .startsWith("0 ");
        member.dataDirectory(root.resolve("copy")).backupEvery(Duration.ofSeconds(1));
        assertThatIllegalArgumentException().isThrownBy(member::start).withMessageContaining("backupDirectory");
        try (var copy = member.backupDirectory(root).start()) {
            awaitStatus(copy.raftAddress(), "is a rehearsal");
            assertThat(run("effects", "--release", "--at", copy.raftAddress())).startsWith("0 ");
            awaitStatus(copy.raftAddress(), "last backup: ");
        }
    }

    @Test
    void aHangingSnapshotDoesNotSpreadToTheNextLeader() throws Exception {
        AtomicInteger snapshots = new AtomicInteger();
        CompletableFuture<Boolean> resumed = new CompletableFuture<>();
        Path backups = root.resolve("backups");
        List<Raft<Long, Long, Echo>> members = new ArrayList<>();
        try {
            for (int i = 0; i < 3; i++) {
                Echo machine = new Echo() {
                    @Override
                    public PinnedState snapshot() {
                        if (Files.exists(backups)) {
                            snapshots.incrementAndGet();
                            resumed.join();
                        }
                        return super.snapshot();
                    }
                };
                var builder = Raft.builder(machine, Codec.int64(), Codec.int64())
                        .raftAddress("127.0.0.1:0")
                        .inMemory()
                        .backupEvery(Duration.ofSeconds(1))
                        .backupDirectory(backups);
                members.add((i == 0 ? builder : builder.join(members.get(0).raftAddress())).start());
            }
            Await.until(
                    "three voters",
                    () -> members.stream().allMatch(member -> member.status().isReady()));
            Files.createDirectory(backups);
            Await.until("the next leader's attempt", () -> {
                var unused = members.get(1).propose(1L);
                return snapshots.get() > 1
                        || members.stream()
                                .anyMatch(member ->
                                        member.status().warnings().toString().contains("hangs while capturing"));
            });
            assertThat(snapshots).hasValue(1);
            resumed.complete(true);
            Await.until("a backup", () -> members.get(1).lastBackup().isPresent());
        } finally {
            resumed.complete(true);
            members.forEach(Raft::close);
        }
    }

    @Test
    void aHangingTargetDelaysNoRequestAndNoShutdown() throws Exception {
        CompletableFuture<Boolean> hanging = new CompletableFuture<>();
        CompletableFuture<Boolean> resumed = new CompletableFuture<>();
        BackupTarget target = new BackupTarget() {
            @Override
            public void store(String name, Content content) throws IOException {
                content.writeTo(new ByteArrayOutputStream() {
                    @Override
                    public void flush() {
                        hanging.complete(true);
                        resumed.join();
                    }
                });
            }

            @Override
            public List<String> list() {
                return List.of();
            }

            @Override
            public void delete(String name) {}
        };
        try (RaftHost host = host("original").backupTarget(target).start()) {
            hanging.get();
            assertThat(host.client("echo/0", ECHO).propose(7L).join()).isEqualTo(7);
            assertThat(host.lastBackup()).isEmpty();
            host.backup(OutputStream.nullOutputStream());
        } finally {
            resumed.complete(true);
        }
    }
}
