package dev.coracle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.node.StorageException;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
class BackupSourceTest {
    @Test
    void anotherSnapshotIsTakenWhenOneIsPurgedBeforeItIsOpened(@TempDir Path root) throws Exception {
        try (Cluster cluster = new Cluster(root)) {
            Raft<String, Long, Journal> raft = cluster.start("a");
            long index = raft.proposeWithIndex("one").join().index();
            Engine<?, ?, ?> engine = raft.engine();
            AtomicBoolean purged = new AtomicBoolean(true);
            BackupSource.Opener opener = snapshot -> {
                if (purged.getAndSet(false)) {
                    throw new StorageException("no such snapshot");
                }
                return engine.openSnapshot(snapshot);
            };
            World.Worker worker = World.real().threads().worker("test");
            try (BackupSource source =
                    new BackupSource(engine.snapshotRequests(), opener, engine::file, engine.clock(), worker)) {
                CompletableFuture<BackupSource.Opened> opened = new CompletableFuture<>();
                source.open(
                        engine.requestDeadlineNanos(),
                        LeaderTask.onDone(new Engine.Ignored<>(), opened::complete),
                        opened::completeExceptionally);
                opened.get().source().close();
                assertThat(opened.get().head().lastIndex()).isGreaterThanOrEqualTo(index);
            }
        }
    }
}
