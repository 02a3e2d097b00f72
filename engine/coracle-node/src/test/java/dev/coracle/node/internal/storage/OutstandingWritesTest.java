package dev.coracle.node.internal.storage;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.node.internal.base.NodeSettings;
import dev.coracle.node.internal.base.RaftTickClock;
import dev.coracle.node.internal.work.LogWriteTask;
import dev.coracle.node.internal.work.WorkerQueues;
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
    private final SpscAtomicArrayQueue<LogWriteTask> handed = new SpscAtomicArrayQueue<>(8);
    private final NodeSettings settings = new NodeSettings();
    private final RaftTickClock ticks = new RaftTickClock(settings);
    private final OutstandingWrites writes =
            new OutstandingWrites(settings, new HardState(1, 1, 0), 0, channels(), ticks);

    private WorkerQueues channels() {
        Runnable wake = () -> {};
        return new WorkerQueues(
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

    /** Returns after how many election timeouts a write counts as hung, if the log makes room for that many. */
    private long timeoutsUntilHung(int timeoutsOfProgress) {
        writes.add(new SnapshotMetadata(3, 1, ConfState.EMPTY));
        while (!writes.diskHangs()) {
            ticks.increment();
            writes.onRoomProgress(Math.min(ticks.now(), (long) timeoutsOfProgress * settings.electionTicks));
        }
        return ticks.now() / settings.electionTicks;
    }

    @Test
    void aWriteHangsAfterTwoElectionTimeouts() {
        assertThat(timeoutsUntilHung(0)).isEqualTo(2);
    }

    @Test
    void aWriteThatWaitsForRoomHangsWhenTheLogStopsMakingIt() {
        assertThat(timeoutsUntilHung(3)).isEqualTo(5);
    }

    @Test
    void aWriteThatWaitsForRoomTooLongHangs() {
        assertThat(timeoutsUntilHung(100)).isEqualTo(10);
    }

    @Test
    void aCommitIndexWrittenWithASnapshotRecordIsNotFollowedByAnOlderOne() {
        assertThat(maybePostpone(5)).isTrue();
        SnapshotMetadata snapshot = new SnapshotMetadata(3, 1, ConfState.EMPTY);
        writes.add(snapshot);
        assertThat(handed.poll()).isEqualTo(new LogWriteTask.Record(snapshot, new HardState(1, 1, 5)));
        writes.addCommit(5);
        assertThat(handed.poll()).isEqualTo(new LogWriteTask.Commit(new HardState(1, 1, 5)));
    }
}
