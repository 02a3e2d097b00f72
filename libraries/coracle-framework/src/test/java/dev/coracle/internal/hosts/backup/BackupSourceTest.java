package dev.coracle.internal.hosts.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Cluster;
import dev.coracle.Internals;
import dev.coracle.Journal;
import dev.coracle.Raft;
import dev.coracle.internal.assembly.member.RaftMemberComponents;
import dev.coracle.internal.assembly.process.Hosts;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.records.WriterSchema;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.management.backup.BackupSource;
import dev.coracle.node.StorageException;
import dev.coracle.wal.FileSnapshotStore;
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
            RaftMemberComponents<?, ?, ?> engine = Internals.engine(raft);
            AtomicBoolean purged = new AtomicBoolean(true);
            BackupSource.Opener opener = snapshot -> {
                if (purged.getAndSet(false)) {
                    throw new StorageException("no such snapshot");
                }
                return FileSnapshotStore.forReading(
                                World.real().disk(), Hosts.directory(raft).snapshots(), 0)
                        .open(0, snapshot.id());
            };
            World.Worker worker = World.real().threads().worker("test");
            try (BackupSource source = new BackupSource(
                    engine.snapshots(),
                    opener,
                    () -> WriterSchema.UNKNOWN,
                    engine.context().identity(),
                    engine.context().contacts()::ownAddress,
                    World.real().clock(),
                    worker)) {
                CompletableFuture<BackupSource.Opened> opened = new CompletableFuture<>();
                source.open(
                        engine.requests().deadline(Cluster.PATIENCE),
                        ReplyCallbackFactory.onDone(ReplyCallbackFactory.ignored(), opened::complete),
                        opened::completeExceptionally);
                opened.get().source().close();
                assertThat(opened.get().head().lastIndex()).isGreaterThanOrEqualTo(index);
            }
        }
    }
}
