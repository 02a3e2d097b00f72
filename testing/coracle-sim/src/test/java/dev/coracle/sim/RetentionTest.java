package dev.coracle.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.node.LogStore;
import dev.coracle.node.NodeConfig;
import dev.coracle.node.NodeStatus;
import dev.coracle.node.StateMachine;
import dev.coracle.node.StorageException;
import dev.coracle.node.storage.MemoryLogStore;
import dev.coracle.node.storage.MemorySnapshotStore;
import dev.coracle.raft.SnapshotMetadata;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.LongFunction;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** How much log a node keeps for members that are behind. The load is one entry a tick. */
@Tag("slow")
class RetentionTest {
    private static final long TICK = SimCluster.TICK_NANOS;

    /** About what an entry takes in the log. */
    private static final int ENTRY_BYTES = 1_000;

    private static final int SNAPSHOT_ENTRIES = 10;
    private static final int STATE_ENTRIES = 100;

    /** An empty state that claims to have files, and counts its restores. */
    private static final class Files implements StateMachine, StateMachine.PinnedSnapshot {
        private int restores;

        @Override
        public Object apply(long index, long term, byte[] data) {
            return index;
        }

        @Override
        public PinnedSnapshot snapshot() {
            return this;
        }

        @Override
        public long snapshotFileBytes() {
            return STATE_ENTRIES * ENTRY_BYTES;
        }

        @Override
        public void restore(SnapshotMetadata metadata, InputStream data) {
            restores++;
        }

        @Override
        public void writeTo(OutputStream out) {}

        @Override
        public void close() {}
    }

    private record Memory(MemorySnapshotStore snapshots, LogStore openLog) implements SimStorage {
        static Memory forEntries(int count) {
            MemorySnapshotStore snapshots = new MemorySnapshotStore();
            return new Memory(snapshots, new MemoryLogStore(snapshots, (long) count * ENTRY_BYTES));
        }

        @Override
        public void crashAfter(int operations) {}

        @Override
        public boolean hasLostPower() {
            return false;
        }

        @Override
        public void crash(Random random) {}
    }

    /** Three nodes, of which one has just crashed. */
    private static final class Run {
        final SimCluster cluster;
        final long away;

        Run(UnaryOperator<NodeConfig.Builder> settings) {
            this(id -> new SimLogStore(new SimSnapshotStore()), settings, false);
        }

        Run(LongFunction<SimStorage> storages, UnaryOperator<NodeConfig.Builder> settings, boolean leaderCrashes) {
            cluster = new SimCluster(
                    1,
                    storages,
                    id -> new Files(),
                    config -> settings.apply(
                            config.snapshotBytes(SNAPSHOT_ENTRIES * ENTRY_BYTES).maxProposalBytes(ENTRY_BYTES)));
            cluster.startFirst(1L, 2L, 3L);
            awaitLeader();
            write(3);
            away = leaderCrashes ? cluster.leader() : cluster.leader() % 3 + 1;
            cluster.crash(away);
            awaitLeader();
        }

        void awaitLeader() {
            assertThat(cluster.runUntil(() -> cluster.leader() != 0, 100 * TICK))
                    .isTrue();
        }

        void write(int count) {
            List<OutcomeRecordingCallback<Object>> answers = new ArrayList<>();
            for (int i = 0; i < count; i++) {
                answers.add(new OutcomeRecordingCallback<>());
                cluster.node(cluster.leader()).propose(new byte[ENTRY_BYTES - 70], deadline(), answers.get(i));
                cluster.run(TICK);
            }
            cluster.run(2 * TICK);
            assertThat(answers).as("accepted proposals").allMatch(OutcomeRecordingCallback::isDone);
        }

        long deadline() {
            return cluster.clock().nanoTime() + 100 * TICK;
        }

        NodeStatus status() {
            OutcomeRecordingCallback<NodeStatus> answer = new OutcomeRecordingCallback<>();
            cluster.node(cluster.leader()).status(deadline(), answer);
            cluster.runUntil(answer::hasEnded, 100 * TICK);
            return answer.result();
        }

        /** How many entries the leader has before its snapshot. */
        long kept() {
            NodeStatus status = status();
            return status.snapshot().index() + 1 - status.firstIndex();
        }

        /** Restarts the members that run, each after a snapshot at the end of its log. */
        void restartAfterSnapshots() {
            List<Long> running =
                    cluster.ids().stream().filter(cluster::isRunning).toList();
            for (long id : running) {
                OutcomeRecordingCallback<SnapshotMetadata> answer = new OutcomeRecordingCallback<>();
                cluster.node(id).snapshot(deadline(), answer);
                assertThat(cluster.runUntil(answer::isDone, 100 * TICK)).isTrue();
            }
            running.forEach(cluster::crash);
            running.forEach(cluster::restart);
            awaitLeader();
        }

        /** Lets the member come back so late that it needs a snapshot, which travels for a number of ticks. */
        void beginTransfer(int ticks) {
            write(2 * STATE_ENTRIES);
            cluster.network().setTransferTime(ticks * TICK);
            cluster.restart(away);
        }

        int restoresUntilCaughtUp() {
            long commit = cluster.node(cluster.leader()).view().commit();
            assertThat(cluster.runUntil(() -> cluster.node(away).view().applied() >= commit, 10 * TICK))
                    .as("caught up")
                    .isTrue();
            return ((Files) cluster.stateMachine(away)).restores;
        }
    }

    @Test
    void afterARestartAMemberThatLacksLittleNeedsNoTransfer() {
        for (boolean checkpoints : new boolean[] {false, true}) {
            Run run = new Run(config -> config.checkpoints(checkpoints));
            run.write(SNAPSHOT_ENTRIES / 2);
            run.restartAfterSnapshots();
            run.cluster.restart(run.away);
            run.write(2);
            assertThat(run.restoresUntilCaughtUp()).isZero();
        }
    }

    @Test
    void oldEntriesThatCannotBeReadAfterARestartCostOnlyATransfer() {
        Run run = new Run(id -> withUnreadableStart(Memory.forEntries(1_000)), UnaryOperator.identity(), false);
        run.write(SNAPSHOT_ENTRIES / 2);
        run.restartAfterSnapshots();
        run.cluster.restart(run.away);
        run.write(2);
        assertThat(run.restoresUntilCaughtUp()).isEqualTo(1);
        assertThat(run.cluster.ids()).allMatch(run.cluster::isRunning);
    }

    /** Fails the reads of entries that a snapshot covers. */
    private static Memory withUnreadableStart(Memory sound) {
        LogStore log = (LogStore) Proxy.newProxyInstance(
                LogStore.class.getClassLoader(), new Class<?>[] {LogStore.class}, (proxy, method, arguments) -> {
                    if (method.getName().equals("read")
                            && sound.snapshots().list(0).stream().anyMatch(id -> id.index() >= (long) arguments[1])) {
                        throw new StorageException("rotten");
                    }
                    return method.invoke(sound.openLog(), arguments);
                });
        return new Memory(sound.snapshots(), log);
    }

    @Test
    void aRestartKeepsNoMoreThanTheLimitsAllowAndNeverTheFirstEntry() {
        Run young = new Run(UnaryOperator.identity());
        young.restartAfterSnapshots();
        assertThat(young.status().firstIndex()).isEqualTo(2);

        for (int limit : new int[] {2, 1_000}) {
            Run run = new Run(config -> config.checkpoints(true).catchUpEntries(limit));
            run.write(STATE_ENTRIES / 2);
            run.restartAfterSnapshots();
            int expected = Math.min(limit, SNAPSHOT_ENTRIES);
            assertThat(run.kept()).isBetween(expected - 1L, (long) expected);
        }
    }

    @Test
    void oneTransferSufficesHoweverMuchIsWrittenDuringIt() {
        for (boolean checkpoints : new boolean[] {false, true}) {
            Run run = new Run(config -> config.checkpoints(checkpoints));
            run.beginTransfer(400);
            run.write(450);
            assertThat(run.restoresUntilCaughtUp()).isEqualTo(1);
            assertThat(run.kept()).isLessThanOrEqualTo(SNAPSHOT_ENTRIES);
        }
    }

    @Test
    void aReceiverThatCatchesUpSlowlyNeedsNoSecondTransfer() {
        // About three entries in a round trip of two ticks.
        Run run = new Run(config ->
                config.maxInflightMessages(1).maxSizePerMessage(3 * ENTRY_BYTES).snapshotBytes(30 * ENTRY_BYTES));
        run.beginTransfer(300);
        run.cluster.network().setDelay(TICK * 7 / 10, TICK * 7 / 10);
        for (int i = 0; i < 1_200; i++) {
            run.cluster
                    .node(run.cluster.leader())
                    .propose(new byte[ENTRY_BYTES - 70], run.deadline(), new OutcomeRecordingCallback<>());
            run.cluster.run(TICK);
        }
        assertThat(run.restoresUntilCaughtUp()).isEqualTo(1);
    }

    @Test
    void nothingIsKeptForAReceiverOnceItsTransferHasFailed() {
        Run run = new Run(UnaryOperator.identity());
        run.beginTransfer(150);
        run.write(120);
        assertThat(run.kept()).isGreaterThan(100);
        run.cluster.crash(run.away);
        run.cluster.run(60 * TICK);
        assertThat(run.kept()).isLessThanOrEqualTo(SNAPSHOT_ENTRIES);
    }

    @Test
    void entriesRetainedForAReceiverNeverFillTheLog() {
        Run run = new Run(id -> Memory.forEntries(100), UnaryOperator.identity(), false);
        run.beginTransfer(1_000);
        run.write(150);
        assertThat(run.kept()).isLessThanOrEqualTo(SNAPSHOT_ENTRIES);
    }

    @Test
    void withCheckpointsAMemberThatLacksLessThanTheStateNeedsNoTransfer() {
        for (boolean leaderCrashes : new boolean[] {false, true}) {
            Run run = new Run(id -> Memory.forEntries(1_000), config -> config.checkpoints(true), leaderCrashes);
            run.write(STATE_ENTRIES - 10);
            run.cluster.restart(run.away);
            run.write(10);
            assertThat(run.restoresUntilCaughtUp()).isZero();
        }
    }

    @Test
    void withCheckpointsNothingIsKeptForAMemberThatLacksMoreThanTheStateOrTheDiskAllows() {
        Run run = new Run(config -> config.checkpoints(true));
        run.write(STATE_ENTRIES + 2 * SNAPSHOT_ENTRIES);
        assertThat(run.kept()).isBetween(SNAPSHOT_ENTRIES - 1L, (long) SNAPSHOT_ENTRIES);

        Run full = new Run(config -> config.checkpoints(true).catchUpEntries(2));
        full.write(STATE_ENTRIES / 2);
        assertThat(full.kept()).isGreaterThan(2 * SNAPSHOT_ENTRIES);
        full.cluster.ids().forEach(id -> full.cluster.log(id).setSpace(false));
        full.cluster.run(11 * TICK);
        assertThat(full.kept()).isEqualTo(2);
    }

    @Test
    void oneCheckpointSurvivesCrashesInTheMiddleOfWrites() {
        Run run = new Run(config -> config.checkpoints(true).snapshotEntries(1).catchUpEntries(0));
        SimCluster cluster = run.cluster;
        for (int i = 0; i < 40; i++) {
            // Every other time it has missed so much that it receives a checkpoint.
            for (int j = 0; j < (i % 2) * (STATE_ENTRIES + 10); j++) {
                cluster.node(cluster.leader())
                        .propose(new byte[ENTRY_BYTES], run.deadline(), new OutcomeRecordingCallback<>());
            }
            run.write(2);
            // Recovery fails if the log begins behind the snapshot that is left.
            cluster.restart(run.away);
            cluster.crashInWrite(run.away);
            while (cluster.isRunning(run.away)) {
                run.write(1);
            }
        }
        assertThat(cluster.snapshots(cluster.leader()).list(0)).hasSize(1);
    }
}
