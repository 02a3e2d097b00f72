package dev.coracle.node;

import static org.assertj.core.api.Assertions.assertThat;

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
    private final NodeConfig config = NodeConfig.builder().id(1).build();
    private final OutstandingWrites writes =
            new OutstandingWrites(config, new HardState(1, 1, 0), 0, channels(), new Ticks(config));

    private Loop.Channels channels() {
        Runnable wake = () -> {};
        return new Loop.Channels(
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

    private boolean postpone(long commit) {
        return writes.postpone(new Message.StorageAppend(
                RawNode.NONE, new HardState(1, 1, commit), List.of(), Snapshot.EMPTY, List.of()));
    }

    @Test
    void whatASnapshotsRecordTookAlongIsNotHandedOverAgainAsSomethingOlder() {
        assertThat(postpone(5)).isTrue();
        SnapshotMetadata snapshot = new SnapshotMetadata(3, 1, ConfState.EMPTY);
        writes.add(snapshot);
        assertThat(handed.poll()).isEqualTo(new WriteWork.Record(snapshot, new HardState(1, 1, 5)));
        writes.addCommit(5);
        assertThat(handed.poll()).isEqualTo(new WriteWork.Commit(new HardState(1, 1, 5)));
    }
}
