package dev.coracle.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.GroupRestore;
import dev.coracle.HostClient;
import dev.coracle.RaftHost;
import dev.coracle.RaftHostBuilder;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The way of disk-state.md by which shards move from the heap to the disk. */
@Tag("slow")
@Timeout(120)
class ShardsToDiskTest {
    @TempDir
    private Path root;

    private RaftHostBuilder host(String name, boolean onDisk) {
        return Lengths.host(root.resolve(name)).shards("texts", Lengths.type(onDisk), 2);
    }

    private static List<Long> add(RaftHost host, boolean onDisk, String text) {
        return host.shards("texts", Lengths.type(onDisk)).all().stream()
                .map(shard -> shard.propose(text).join())
                .toList();
    }

    @Test
    void aNewClusterOnDiskTakesTheBackupOfTheOldOne() throws Exception {
        ByteArrayOutputStream backup = new ByteArrayOutputStream();
        try (RaftHost old = host("old", false).start()) {
            old.client("texts/1", Lengths.type(false)).propose("ab").join();
            assertThat(add(old, false, "c")).containsExactly(1L, 3L);
            old.backup(backup);
        }
        assertThatThrownBy(() -> host("old", true).start())
                .hasMessageContainingAll("restore-groups --replace", "disk-state.md");

        try (RaftHost host = host("new", true).start();
                HostClient client = HostClient.builder()
                        .addresses(host.raftAddress())
                        .requestTimeout(Duration.ofSeconds(30))
                        .open()) {
            client.restore(GroupRestore.ofHosts(new ByteArrayInputStream(backup.toByteArray()))
                    .replacing()
                    .publishing());
            assertThat(add(host, true, "d")).containsExactly(2L, 4L);
            host.replica("texts/1").orElseThrow().snapshot().join();
        }
        // One shard has a checkpoint by now, and the other still the old snapshot.
        try (RaftHost first = host("new", true).start();
                RaftHost second = host("second", true).join(first.raftAddress()).start()) {
            first.leave().join();
            assertThat(add(second, true, "e")).containsExactly(3L, 5L);
        }
    }
}
