package dev.coracle.internal.state.checkpoint;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.Codec;
import dev.coracle.GroupType;
import dev.coracle.RaftHost;
import dev.coracle.StartException;
import dev.coracle.StateMachine;
import dev.coracle.StoppedHost;
import dev.coracle.StoppedHost.Source;
import dev.coracle.node.StorageException;
import dev.coracle.testsupport.Ports;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The backups of a hosted group on disk carry the files of its checkpoint. */
@Tag("long")
@Timeout(120)
class HostedBackupTest {
    private static final GroupType<String, Long, FileJournal> JOURNAL =
            GroupType.of("journal", name -> new FileJournal(), Codec.utf8(), Codec.int64());

    private static final class Heap implements StateMachine<String, Long> {
        @Override
        public Long apply(String line) {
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

    private static RaftHost start(Path directory) throws StartException, StorageException {
        return RaftHost.builder()
                .raftAddress("127.0.0.1:0")
                .dataDirectory(directory)
                .segmentBytes(1 << 20)
                .applicationVersion(2)
                .requestTimeout(Duration.ofSeconds(30))
                .group("lines", JOURNAL.commandVersion(line -> 2))
                .start();
    }

    @Test
    void aHostThatCannotReachItsAdvertisedAddressTakesABackup(@TempDir Path root) throws Exception {
        List<String> addresses = Ports.addresses(2);
        ByteArrayOutputStream backup = new ByteArrayOutputStream();
        try (RaftHost host = RaftHost.builder()
                .raftAddress(addresses.get(0))
                .advertiseAddress(addresses.get(1))
                .dataDirectory(root.resolve("1"))
                .group("lines", JOURNAL)
                .start()) {
            host.client("lines", JOURNAL).propose("a").join();
            host.backup(backup);
        }
        StoppedHost.restore(root.resolve("2"), Source.host(new ByteArrayInputStream(backup.toByteArray())));
        try (RaftHost host = start(root.resolve("2"))) {
            assertThat(host.client("lines", JOURNAL).propose("b").join()).isEqualTo(2);
        }
    }

    @Test
    void aGroupOnDiskIsRestoredFromARunningAndFromAStoppedHost(@TempDir Path root) throws Exception {
        ByteArrayOutputStream running = new ByteArrayOutputStream();
        ByteArrayOutputStream stopped = new ByteArrayOutputStream();
        try (RaftHost host = start(root.resolve("1"))) {
            host.client("lines", JOURNAL).propose("a").join();
            host.backup(running);
        }
        StoppedHost.restore(root.resolve("2"), Source.host(new ByteArrayInputStream(running.toByteArray())));
        try (RaftHost host = start(root.resolve("2"))) {
            host.client("lines", JOURNAL).propose("b").join();
        }
        try (StoppedHost host = StoppedHost.open(root.resolve("2"))) {
            host.backupGroup("lines", stopped);
        }

        GroupType<String, Long, StateMachine<String, Long>> onHeap =
                GroupType.of("journal", name -> new Heap(), Codec.utf8(), Codec.int64());
        assertThatThrownBy(() -> StoppedHost.restore(
                        root.resolve("3"),
                        Source.group("lines", onHeap, new ByteArrayInputStream(stopped.toByteArray()))))
                .hasMessageContaining("on the heap");
        StoppedHost.restore(
                root.resolve("3"), Source.group("lines", JOURNAL, new ByteArrayInputStream(stopped.toByteArray())));
        try (RaftHost host = start(root.resolve("3"))) {
            assertThat(host.replica("lines", JOURNAL)
                            .orElseThrow()
                            .read(FileJournal::lines)
                            .join())
                    .containsExactly("a", "b");
        }
    }
}
