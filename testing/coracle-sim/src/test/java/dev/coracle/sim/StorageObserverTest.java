package dev.coracle.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.node.NodeConfig;
import dev.coracle.node.NodeStatus;
import dev.coracle.node.StorageException;
import dev.coracle.node.StorageObserver;
import dev.coracle.raft.Entry;
import dev.coracle.raft.SnapshotMetadata;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a node tells the observer of its storage, by a clock that goes on by a microsecond whenever it is read. */
class StorageObserverTest {
    private static final long SECOND = 1_000_000_000;

    /** Writes down the events of one node; entries that were in memory, and misses, it only counts. */
    private static final class Recorder implements StorageObserver {
        private final List<String> events = new ArrayList<>();
        private long nanos;
        private int entriesHit;
        private int misses;

        private final List<Long> commits = new ArrayList<>();
        private int applied;
        private final List<String> transfers = new ArrayList<>();

        private long nanoTime() {
            nanos += 1_000;
            return nanos;
        }

        @Override
        public void onCacheHit(int entries) {
            entriesHit += entries;
        }

        @Override
        public void onCacheMiss() {
            misses++;
        }

        @Override
        public void onRead(long took, long bytes, int entries) {
            events.add("read in " + took + ": " + bytes + " bytes, " + entries + " entries");
        }

        @Override
        public void onSnapshotWritten(long took, long bytes, boolean failed) {
            events.add((failed ? "failed in " : "written in ") + took + ": " + bytes + " bytes");
        }

        @Override
        public void onSnapshotRestored(long took, long bytes) {
            events.add("restored in " + took + ": " + bytes + " bytes");
        }

        @Override
        public void onSnapshotsPurged(long took) {
            events.add("purged in " + took);
        }

        @Override
        public void onCommitted(long took) {
            commits.add(took);
        }

        @Override
        public void onApplied(long took, int entries) {
            assertThat(took).isEqualTo(1_000);
            applied += entries;
        }

        @Override
        public void onSnapshotSent(long to, boolean failed) {
            transfers.add((failed ? "not sent to " : "sent to ") + to);
        }

        @Override
        public void onSnapshotReceived(long from) {
            transfers.add("received from " + from);
        }
    }

    private final Map<Long, Recorder> recorders = new LinkedHashMap<>();
    private final Map<Long, SimLogStore> disks = new LinkedHashMap<>();
    private long lastNumber;

    private SimCluster cluster(UnaryOperator<NodeConfig.Builder> settings, Long... ids) {
        SimCluster cluster = new SimCluster(
                17,
                id -> {
                    SimLogStore disk = new SimLogStore(new SimSnapshotStore());
                    disks.put(id, disk);
                    return disk;
                },
                id -> new AppendOnlyStateMachine(),
                config -> {
                    Recorder recorder = new Recorder();
                    recorders.put(config.build().id(), recorder);
                    return settings.apply(config).storageObserver(recorder, recorder::nanoTime);
                });
        cluster.startFirst(ids);
        assertThat(cluster.runUntil(() -> cluster.leader() != 0, 10 * SECOND)).isTrue();
        return cluster;
    }

    private Recorder recorder(long id) {
        return recorders.getOrDefault(id, new Recorder());
    }

    private void propose(SimCluster cluster, int count) {
        propose(cluster, count, 8);
    }

    private void propose(SimCluster cluster, int count, int bytes) {
        for (int i = 0; i < count; i++) {
            OutcomeRecordingCallback<@Nullable Object> answer = new OutcomeRecordingCallback<>();
            long deadline = cluster.clock().nanoTime() + SECOND;
            cluster.node(cluster.leader())
                    .propose(AppendOnlyStateMachine.command(++lastNumber, bytes), deadline, answer);
            assertThat(cluster.runUntil(answer::hasEnded, 2 * SECOND)).isTrue();
            assertThat(answer.failure()).isNull();
        }
    }

    private static boolean has(SimCluster cluster, long id, int numbers) {
        return ((AppendOnlyStateMachine) cluster.stateMachine(id)).numbers().size() == numbers;
    }

    private static void awaitNumbers(SimCluster cluster, long id, int numbers) {
        assertThat(cluster.runUntil(() -> has(cluster, id, numbers), 10 * SECOND))
                .isTrue();
    }

    @Test
    void reportsTheEntriesAndBytesReadAtStartup() throws StorageException {
        SimCluster cluster = cluster(UnaryOperator.identity(), 1L);
        propose(cluster, 50);
        assertThat(recorder(1).events).isEmpty();
        assertThat(recorder(1).misses).isZero();
        // With the next tick the log knows that all is committed.
        assertThat(cluster.runUntil(() -> false, SECOND)).isFalse();

        cluster.crash(1);
        List<Entry> stored = disks.get(1L).read(0, 1, 1_000, Long.MAX_VALUE);
        cluster.restart(1);
        awaitNumbers(cluster, 1, 50);

        long bytes = stored.stream().mapToLong(Entry::encodedSize).sum();
        assertThat(recorder(1).events)
                .containsExactly("read in 1000: " + bytes + " bytes, " + stored.size() + " entries");
        assertThat(recorder(1).misses).isEqualTo(1);
    }

    @Test
    void theCacheIsLimitedInEntriesHoweverSmallTheyAre() {
        SimCluster cluster = cluster(config -> config.snapshotEntries(100_000), 1L, 2L, 3L);
        long leader = cluster.leader();
        long behind = leader % 3 + 1;
        cluster.crash(behind);
        for (int count = 1; count <= 10_000; count++) {
            cluster.node(leader)
                    .propose(
                            AppendOnlyStateMachine.command(count, 8),
                            cluster.clock().nanoTime() + SECOND,
                            new OutcomeRecordingCallback<>());
            if (count % 1_000 == 0) {
                awaitNumbers(cluster, leader, count);
            }
        }
        cluster.restart(behind);
        awaitNumbers(cluster, behind, 10_000);
        assertThat(recorder(leader).misses).isPositive();
    }

    /** What is read from the disk for one follower must not take the place of what another one needs next. */
    @Test
    void aFollowerFarBehindIsServedFromTheDiskWithoutEvictingTheCache() {
        SimCluster cluster = cluster(config -> config.logCacheBytes(4_000).maxSizePerMessage(200), 1L, 2L, 3L, 4L, 5L);
        long leader = cluster.leader();
        List<Long> followers = cluster.ids().stream().filter(id -> id != leader).toList();
        long far = followers.get(0);
        long near = followers.get(1);
        cluster.crash(far);
        propose(cluster, 200);
        cluster.crash(near);
        propose(cluster, 20);
        assertThat(recorder(leader).misses).isZero();

        cluster.restart(far);
        awaitNumbers(cluster, far, 220);
        assertThat(cluster.leader()).isEqualTo(leader);
        int misses = recorder(leader).misses;
        assertThat(recorder(leader).events).hasSize(misses).allMatch(event -> event.startsWith("read in 1000: "));
        assertThat(misses).isPositive();

        int before = recorder(leader).entriesHit;
        cluster.restart(near);
        awaitNumbers(cluster, near, 220);
        assertThat(recorder(leader).misses)
                .as("from the disk for the other one")
                .isEqualTo(misses);
        assertThat(recorder(leader).entriesHit - before).isGreaterThanOrEqualTo(20);
    }

    @Test
    void entriesStayInMemoryWhileAFollowerLacksThem() {
        SimCluster cluster = cluster(UnaryOperator.identity(), 1L, 2L, 3L);
        long leader = cluster.leader();
        long away = leader % 3 + 1;
        cluster.crash(away);
        propose(cluster, 40, 200_000);

        cluster.restart(away);
        awaitNumbers(cluster, away, 40);

        assertThat(recorder(leader).misses).isZero();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void entriesThatAreAppliedLeaveMemoryUnlessTheCacheHasAFixedSize(boolean fixed) {
        SimCluster cluster = cluster(config -> fixed ? config.logCacheBytes(32 << 20) : config, 1L, 2L, 3L);
        long first = cluster.leader();
        long away = first % 3 + 1;
        long next = away % 3 + 1;
        cluster.crash(away);
        propose(cluster, 40, 200_000);

        // A follower does not know what the others lack.
        cluster.crash(first);
        cluster.restart(away);
        awaitNumbers(cluster, away, 40);

        assertThat(recorder(next).misses == 0).isEqualTo(fixed);
    }

    @Test
    void snapshotsAreToldWithTheirBytesWrittenFailedPurgedAndRestored() {
        SimCluster cluster = cluster(UnaryOperator.identity(), 1L);
        propose(cluster, 3);
        snapshot(cluster);
        cluster.snapshots(1).setFull(true);
        propose(cluster, 2);
        snapshot(cluster);
        cluster.run(SECOND / 10);
        // A count, and eight bytes for each number.
        assertThat(recorder(1).events)
                .containsExactly("written in 1000: 28 bytes", "purged in 1000", "failed in 1000: 44 bytes");

        cluster.crash(1);
        cluster.restart(1);
        awaitNumbers(cluster, 1, 5);
        assertThat(recorder(1).events).first().isEqualTo("restored in 1000: 28 bytes");
    }

    @Test
    void theLeaderTellsOfCommitsAndEachMemberOfWhatItApplies() {
        SimCluster cluster = cluster(UnaryOperator.identity(), 1L, 2L, 3L);
        long leader = cluster.leader();
        propose(cluster, 20);
        for (long id : cluster.ids()) {
            awaitNumbers(cluster, id, 20);
            // The first entries of a cluster are its members and its leader's own.
            assertThat(recorder(id).applied).isEqualTo(20 + 3 + 1);
            // One after the other, so that each is committed by itself, over a network that takes time.
            assertThat(recorder(id).commits).hasSize(id == leader ? 20 : 0).allMatch(took -> took > 0);
            assertThat(recorder(id).transfers).isEmpty();
        }
    }

    @Test
    void aSnapshotIsToldWhereItLeavesAndWhereItArrives() {
        SimCluster cluster = cluster(config -> config.snapshotEntries(10).catchUpEntries(0), 1L, 2L, 3L);
        long leader = cluster.leader();
        long late = leader == 1 ? 2 : 1;
        cluster.crash(late);
        propose(cluster, 50);
        cluster.restart(late);
        awaitNumbers(cluster, late, 50);
        assertThat(cluster.runUntil(() -> !recorder(leader).transfers.isEmpty(), 10 * SECOND))
                .isTrue();
        assertThat(recorder(leader).transfers).containsExactly("sent to " + late);
        assertThat(recorder(late).transfers).containsExactly("received from " + leader);
    }

    @Test
    void aFollowerKnowsHowFarBehindItIs() {
        SimCluster cluster = cluster(config -> config.maxSizePerMessage(200), 1L, 2L, 3L);
        long late = cluster.leader() == 1 ? 2 : 1;
        cluster.crash(late);
        propose(cluster, 50);
        cluster.restart(late);
        long mostBehind = 0;
        while (!has(cluster, late, 50)) {
            OutcomeRecordingCallback<NodeStatus> answer = new OutcomeRecordingCallback<>();
            cluster.node(late).status(cluster.clock().nanoTime() + SECOND, answer);
            assertThat(cluster.runUntil(answer::hasEnded, 2 * SECOND)).isTrue();
            NodeStatus status = answer.result();
            mostBehind =
                    Math.max(mostBehind, status.leaderCommit() - status.raft().applied());
        }
        assertThat(mostBehind).isGreaterThanOrEqualTo(40);
    }

    private static void snapshot(SimCluster cluster) {
        OutcomeRecordingCallback<SnapshotMetadata> answer = new OutcomeRecordingCallback<>();
        cluster.node(1).snapshot(cluster.clock().nanoTime() + SECOND, answer);
        assertThat(cluster.runUntil(answer::hasEnded, 2 * SECOND)).isTrue();
    }
}
