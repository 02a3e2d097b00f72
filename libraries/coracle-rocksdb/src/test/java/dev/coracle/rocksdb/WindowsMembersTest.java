package dev.coracle.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Codec;
import dev.coracle.Raft;
import dev.coracle.RaftBuilder;
import dev.coracle.RaftHost;
import dev.coracle.StateMachine;
import dev.coracle.StoppedHost;
import dev.coracle.StoppedMember;
import dev.coracle.testsupport.WindowsFileSystemExtension;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Members and hosts under the rules of Windows: through several segments and snapshots, a restart, a backup and a restore. */
@Tag("slow")
@Timeout(180)
@ExtendWith(WindowsFileSystemExtension.class)
class WindowsMembersTest {
    private static final String LARGE = "x".repeat(200_000);
    private static final int COMMANDS = 12;

    @TempDir
    private Path root;

    private long expected;

    private void write(Function<String, CompletableFuture<Long>> propose) {
        for (int i = 0; i < COMMANDS; i++) {
            expected += LARGE.length();
            assertThat(propose.apply(LARGE).join()).isEqualTo(expected);
        }
    }

    private RaftBuilder<String, Long, StateMachine<String, Long>> member(String name, boolean onDisk) {
        return Raft.builder(Lengths.machine(onDisk), Codec.utf8(), Codec.int64())
                .raftAddress("127.0.0.1:0")
                .dataDirectory(root.resolve(name))
                .segmentBytes(1 << 20)
                .snapshotEntries(5)
                .catchUpEntries(0)
                .requestTimeout(Duration.ofSeconds(30));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aMemberKeepsItsState(boolean onDisk) throws Exception {
        ByteArrayOutputStream backup = new ByteArrayOutputStream();
        for (int start = 0; start < 2; start++) {
            try (var raft = member("old", onDisk).start()) {
                write(raft::propose);
                backup.reset();
                raft.backup(backup);
            }
        }
        StoppedMember.restore(new ByteArrayInputStream(backup.toByteArray()), root.resolve("new"));
        try (var restored = member("new", onDisk).start();
                var joined =
                        member("joined", onDisk).join(restored.raftAddress()).start()) {
            write(joined::propose);
            joined.snapshot().join();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aHostKeepsItsState(boolean onDisk) throws Exception {
        var type = Lengths.type(onDisk).snapshotEntries(5);
        ByteArrayOutputStream backup = new ByteArrayOutputStream();
        for (int start = 0; start < 2; start++) {
            try (RaftHost host =
                    Lengths.host(root.resolve("old")).group("g", type).start()) {
                write(host.client("g", type)::propose);
                backup.reset();
                host.backup(backup);
            }
        }
        StoppedHost.restore(
                root.resolve("new"), StoppedHost.Source.host(new ByteArrayInputStream(backup.toByteArray())));
        try (RaftHost host = Lengths.host(root.resolve("new")).group("g", type).start()) {
            write(host.client("g", type)::propose);
        }
    }
}
