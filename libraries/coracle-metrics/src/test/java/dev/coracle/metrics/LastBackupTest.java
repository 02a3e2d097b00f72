package dev.coracle.metrics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import dev.coracle.ClusterClient;
import dev.coracle.Codec;
import dev.coracle.HostClient;
import dev.coracle.Raft;
import dev.coracle.RaftBuilder;
import dev.coracle.RaftHost;
import dev.coracle.StoppedMember;
import dev.coracle.testsupport.Await;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
@Timeout(200)
class LastBackupTest {
    /** Takes every byte, and fails at the very end. */
    private static final OutputStream BROKEN = new ByteArrayOutputStream() {
        @Override
        public void flush() throws IOException {
            throw new IOException("broken pipe");
        }
    };

    @TempDir
    private Path folder;

    @Test
    void onlyACompleteBackupCountsAndEveryMemberKeepsItsTime() throws Exception {
        Optional<Instant> taken;
        try (var first = member("1").start();
                ClusterClient client = ClusterClient.builder()
                        .addresses(first.raftAddress())
                        .requestTimeout(Duration.ofSeconds(30))
                        .open()) {
            assertThatIOException().isThrownBy(() -> first.backup(BROKEN));
            assertThatIOException().isThrownBy(() -> client.backup(BROKEN));
            client.backup(new PrintStream(BROKEN, false, StandardCharsets.UTF_8));
            assertThat(first.lastBackup()).isEmpty();

            first.backup(OutputStream.nullOutputStream());
            Instant earlier = first.lastBackup().orElseThrow();
            try (var second = member("2").join(first.raftAddress()).start()) {
                Await.untilAsserted(() -> assertThat(second.lastBackup()).contains(earlier));
                first.transferLeadership(second.id()).join();
                client.backup(OutputStream.nullOutputStream());
                Await.untilAsserted(() -> assertThat(second.lastBackup())
                        .isEqualTo(first.lastBackup())
                        .isNotEqualTo(Optional.of(earlier)));
                taken = second.lastBackup();
                // Later versions must read this name.
                String marker = "last-backup." + Long.toHexString(second.clusterId()) + "-"
                        + taken.orElseThrow().toEpochMilli();
                Await.untilAsserted(
                        () -> assertThat(folder.resolve("2").resolve(marker)).isEmptyFile());
            }
        }
        MemberObserver observer = new MemberObserver();
        try (var alone = member("2").listener(observer).start()) {
            assertThat(alone.lastBackup()).isEqualTo(taken);
            assertThat(new StatusPage(alone, observer)
                            .get(StatusPage.DATA)
                            .join()
                            .body())
                    .contains("\"events\"")
                    .doesNotContain("is a voter at");
        }
    }

    @Test
    void aBackupFileIsPrivateAndNeverOverwritten() throws Exception {
        Path file = folder.resolve("monday.backup");
        try (var member = member("1").start();
                ClusterClient client = ClusterClient.builder()
                        .addresses(member.raftAddress())
                        .requestTimeout(Duration.ofSeconds(30))
                        .open()) {
            client.backup(file);
            assertThatIOException().isThrownBy(() -> client.backup(file));
            Await.untilAsserted(() -> assertThat(member.lastBackup()).isPresent());
        }
        if (file.getFileSystem().supportedFileAttributeViews().contains("posix")) {
            assertThat(Files.getPosixFilePermissions(file)).isEqualTo(PosixFilePermissions.fromString("rw-------"));
        }
        try (var in = Files.newInputStream(file)) {
            StoppedMember.restore(in, folder.resolve("restored"));
        }
    }

    @Test
    void aBackupOfSomeGroupsDoesNotCount() throws Exception {
        try (RaftHost host = HostMonitoringTest.start(folder, new MemberObserver());
                HostClient client = HostClient.builder()
                        .addresses(host.raftAddress())
                        .requestTimeout(Duration.ofSeconds(30))
                        .open()) {
            OutputStream out = OutputStream.nullOutputStream();
            host.backup(List.of("orders"), out);
            host.replica("orders").orElseThrow().backup(out);
            client.backupMatching(group -> !group.equals("orders"), out);
            client.backupGroup("orders", out);
            assertThatIOException().isThrownBy(() -> host.backup(BROKEN));
            assertThatIOException().isThrownBy(() -> client.backup(BROKEN));
            assertThat(host.lastBackup()).isEmpty();

            host.backup(out);
            assertThat(host.lastBackup()).isPresent();
        }
    }

    private RaftBuilder<Long, Long, Sum> member(String name) {
        return Raft.builder(new Sum(), Codec.int64(), Codec.int64())
                .raftAddress("127.0.0.1:0")
                .dataDirectory(folder.resolve(name))
                .segmentBytes(1 << 20)
                .requestTimeout(Duration.ofSeconds(30));
    }
}
