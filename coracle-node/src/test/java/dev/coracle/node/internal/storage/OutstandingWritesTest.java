package dev.coracle.node.internal.storage;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.node.internal.base.NodeSettings;
import dev.coracle.node.internal.base.Ticks;
import dev.coracle.node.internal.work.Channels;
import dev.coracle.node.internal.work.WriteWork;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.HardState;
import dev.coracle.raft.Message;
import dev.coracle.raft.RawNode;
import dev.coracle.raft.Snapshot;
import dev.coracle.raft.SnapshotMetadata;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.jctools.queues.atomic.SpscAtomicArrayQueue;
import org.junit.jupiter.api.Test;

class OutstandingWritesTest {
    private final SpscAtomicArrayQueue<WriteWork> handed = new SpscAtomicArrayQueue<>(8);
    private final NodeSettings settings = new NodeSettings();
    private final OutstandingWrites writes =
            new OutstandingWrites(settings, new HardState(1, 1, 0), 0, channels(), new Ticks(settings));

    private Channels channels() {
        Runnable wake = () -> {};
        return new Channels(
                handed,
                new SpscAtomicArrayQueue<>(8),
                new AtomicLong(),
                wake,
                new SpscAtomicArrayQueue<>(8),
                new SpscAtomicArrayQueue<>(8),
                wake,
                new SpscAtomicArrayQueue<>(8),
                new SpscAtomicArrayQueue<>(8),
                wake,
                new SpscAtomicArrayQueue<>(8));
    }

    private boolean maybePostpone(long commit) {
        return writes.maybePostpone(new Message.StorageAppend(
                RawNode.NONE, new HardState(1, 1, commit), List.of(), Snapshot.EMPTY, List.of()));
    }

    @Test
    void aCommitIndexWrittenWithASnapshotRecordIsNotFollowedByAnOlderOne() {
        assertThat(maybePostpone(5)).isTrue();
        SnapshotMetadata snapshot = new SnapshotMetadata(3, 1, ConfState.EMPTY);
        writes.add(snapshot);
        assertThat(handed.poll()).isEqualTo(new WriteWork.Record(snapshot, new HardState(1, 1, 5)));
        writes.addCommit(5);
        assertThat(handed.poll()).isEqualTo(new WriteWork.Commit(new HardState(1, 1, 5)));
    }
}
