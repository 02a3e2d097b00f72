package dev.coracle.wal.shared;

import static dev.coracle.contracts.Samples.entries;
import static dev.coracle.contracts.Samples.snapshot;
import static dev.coracle.contracts.Samples.state;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.contracts.Recovered;
import dev.coracle.node.Disk;
import dev.coracle.node.DiskFile;
import dev.coracle.node.LogStore;
import dev.coracle.node.StorageException;
import dev.coracle.raft.Entry;
import dev.coracle.raft.HardState;
import dev.coracle.sim.SimDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** What the shared log does beyond the contract: rounds, limits, damage to one group, and dropping. */
@Tag("slow")
final class SharedLogStoreTest {
    private static final long GROUP = 1;
    private static final long OTHER = 2;

    private final SharedFixture log = new SharedFixture(SharedFixture.TINY);

    private SharedLogStore afterPowerCut() throws StorageException {
        log.cutPower();
        return log.open();
    }

    private static void assertHolds(SharedLogStore store, long group, List<Entry> expected) throws StorageException {
        assertThat(Recovered.of(store, group).entries()).isEqualTo(expected);
    }

    @Test
    void uncommittedEntriesAreReplacedDuringAndAfterARound() throws StorageException {
        SharedLogStore store = log.open();
        store.append(GROUP, state(1, 0, 4), entries(1, 1, 12, 400));
        store.sync();
        store.append(GROUP, state(2, 0, 4), entries(2, 9, 10, 10));
        log.settle(store);
        store.append(GROUP, state(3, 0, 4), entries(3, 5, 6, 10));
        store.sync();

        List<Entry> expected = new ArrayList<>(entries(1, 1, 4, 400));
        expected.addAll(entries(3, 5, 6, 10));
        assertHolds(store, GROUP, expected);
        assertHolds(afterPowerCut(), GROUP, expected);
    }

    @Test
    void aSummaryKeepsBothLogsUntilAReceivedSnapshotIsCommitted() throws StorageException, IOException {
        log.save(GROUP, snapshot(50, 2));
        SharedLogStore store = log.open();
        log.summarize(store, GROUP);
        for (boolean committed : new boolean[] {false, true}) {
            assertHolds(store, GROUP, entries(1, 1, 10, 400));
            store.appendSnapshot(GROUP, snapshot(50, 2));
            store.append(GROUP, HardState.EMPTY, entries(2, 51, 52, 10));
            log.summarize(store, OTHER);
            store.append(GROUP, committed ? state(2, 0, 50) : HardState.EMPTY, List.of());
            store.sync();
            store = afterPowerCut();
        }

        assertThat(Recovered.of(store, GROUP))
                .isEqualTo(new Recovered(state(2, 0, 50), snapshot(50, 2), entries(2, 51, 52, 10)));
        assertThat(log.disk.exists(log.fileOf(GROUP, 1))).isFalse();
    }

    @Test
    void aFileThatIsLargelyReleasedIsNotContinuedAndIsSoonDeleted() throws StorageException, IOException {
        SharedFixture large = new SharedFixture(new SharedLogOptions(SharedFixture.JOURNAL, 4_000, 8 << 20, 300));
        SharedLogStore store = large.open();
        for (int round = 0; round < 100; round++) {
            large.summarize(store, GROUP);
        }
        for (long index : new long[] {990, 1_005}) {
            assertThat(large.disk.exists(large.fileOf(GROUP, 1))).isTrue();
            large.save(GROUP, snapshot(index, 1));
            store.appendSnapshot(GROUP, snapshot(index, 1));
            store.sync();
            store.release(GROUP, index);
            large.summarize(store, GROUP);
        }

        assertThat(large.disk.exists(large.fileOf(GROUP, 1))).isFalse();
        large.cutPower();
        assertHolds(large.open(), GROUP, entries(1, 1_006, 1_020, 400));
    }

    @Test
    void recoveringAgainMakesItsResultDurable() throws StorageException {
        SharedLogStore store = log.open();
        store.append(GROUP, state(1, 1, 1), entries(1, 1, 2, 10));
        LogStore.Recovered found = store.recover(GROUP);

        assertThat(found.lastIndex()).isEqualTo(2);
        assertThat(store.recover(GROUP)).isEqualTo(found);
        assertThat(afterPowerCut().recover(GROUP)).isEqualTo(found);
    }

    @Test
    void afterAnErrorDuringAnAppendNothingIsRecoveredThatAPowerCutWouldLose() throws StorageException {
        for (int reads = 0; ; reads++) {
            SharedFixture fresh = new SharedFixture(SharedFixture.TINY);
            SharedLogStore store = fresh.open();
            try {
                store.append(GROUP, state(1, 1, 0), failingAfter(reads, entries(1, 1, 3, 10)));
                assertThat(reads).isGreaterThan(3);
                return;
            } catch (OutOfMemoryError expected) {
                // The replica stops, and is then started again on the same store.
            }
            try {
                LogStore.Recovered found = store.recoverGroup(GROUP);
                fresh.cutPower();
                assertThat(fresh.open().recover(GROUP))
                        .as("after %d reads", reads)
                        .isEqualTo(found);
            } catch (StorageException e) {
                assertThat(e).hasMessageContaining("was interrupted");
                assertThatThrownBy(store::sync).isSameAs(e);
            }
        }
    }

    private static List<Entry> failingAfter(int reads, List<Entry> entries) {
        return new AbstractList<>() {
            private int left = reads;

            @Override
            public Entry get(int index) {
                if (left-- == 0) {
                    throw new OutOfMemoryError("thrown on purpose by a test");
                }
                return entries.get(index);
            }

            @Override
            public int size() {
                return entries.size();
            }
        };
    }

    @Test
    void groupsShareASyncAndACommitIndexAloneNeedsNone() throws StorageException {
        SharedLogStore store = log.open();
        for (long group = 0; group < 20; group++) {
            store.append(group, state(1, 1, 0), entries(1, 1, 1, 10));
        }
        store.sync();
        store.append(GROUP, state(1, 1, 1), List.of());
        store.sync();
        assertThat(store.syncs()).isEqualTo(1);

        store.syncCommit();
        assertThat(afterPowerCut().recover(GROUP).hardState()).isEqualTo(state(1, 1, 1));
    }

    @Test
    void writesAreRefusedUntilHousekeepingCatchesUp() throws StorageException {
        SharedLogStore store = log.open();
        long last = 0;
        while (store.makeRoom(GROUP, 500) && last < 100) {
            last++;
            store.append(GROUP, state(1, 0, last), entries(1, last, last, 400));
            store.sync();
        }
        assertThat(last).isBetween(12L, 20L);

        store = afterPowerCut();
        assertThat(store.makeRoom(OTHER, 500)).isFalse();
        log.turn(store);
        assertThat(store.progressTowardsRoom())
                .as("no write has been refused since")
                .isZero();
        assertThat(store.makeRoom(OTHER, 500)).isFalse();
        assertThat(store.progressTowardsRoom()).isPositive();
        for (int turns = 0; turns < 10; turns++) {
            log.turn(store);
        }
        assertThat(store.makeRoom(OTHER, 500)).isTrue();
    }

    @Test
    void anIdleGroupPinsNothingAndReleasedFilesAreDeleted() throws StorageException, IOException {
        SharedLogStore store = log.open();
        store.append(OTHER, state(1, 0, 1), entries(1, 1, 1, 10));
        for (long last = 10; last <= 300; last += 10) {
            log.summarize(store, GROUP);
            log.save(GROUP, snapshot(last, 1));
            store.appendSnapshot(GROUP, snapshot(last, 1));
            store.sync();
            store.release(GROUP, last - 2);
        }

        assertThat(log.sim.usedBytes()).isLessThan(70_000);
        assertThat(log.disk.exists(log.fileOf(OTHER, 1))).isFalse();
        assertThat(store.lowestWithin(GROUP, 298, 301, 900)).isEqualTo(299);
        assertHolds(afterPowerCut(), OTHER, entries(1, 1, 1, 10));
    }

    @Test
    void aFullDiskDelaysTheRoundAndFailsNoGroup() throws StorageException {
        SharedLogStore store = log.open();
        store.append(GROUP, state(1, 0, 10), entries(1, 1, 10, 400));
        store.sync();
        log.sim.setCapacity(log.sim.usedBytes() + 100);
        log.turn(store);
        log.turn(store);
        assertThat(store.read(GROUP, 1, 11, 1 << 20)).hasSize(10);

        log.sim.setCapacity(Long.MAX_VALUE);
        log.settle(store);
        assertThat(log.sim.durableBytes(log.fileOf(GROUP, 1), 0, 1)).isNotEmpty();
        assertHolds(afterPowerCut(), GROUP, entries(1, 1, 10, 400));
    }

    @Test
    void aReleaseFreesAFullDiskWithoutARound() throws StorageException, IOException {
        SharedLogStore store = log.open();
        log.summarize(store, GROUP);
        log.save(GROUP, snapshot(10, 1));
        store.appendSnapshot(GROUP, snapshot(10, 1));
        store.append(OTHER, state(1, 0, 10), entries(1, 1, 10, 400));
        store.sync();
        log.sim.setCapacity(log.sim.usedBytes());
        log.turn(store);
        store.release(GROUP, 10);
        log.turn(store);
        assertThat(log.disk.exists(log.fileOf(GROUP, 1))).isFalse();

        log.sim.setCapacity(Long.MAX_VALUE);
        log.sim.kill();
        assertThat(log.open().recoverGroup(GROUP).snapshot()).isEqualTo(snapshot(10, 1));
    }

    @Test
    void aLostJournalIsRefusedBeforeAnyGroupHasFiles() throws StorageException {
        log.open().close();
        log.sim.remove(new HostDirectoryLayout(SharedFixture.ROOT).journal());

        assertThatThrownBy(log::open).hasMessageContaining("it has no segments");
    }

    enum Damage {
        MISSING,
        SHORT,
        FLIPPED,
        FOREIGN
    }

    private void overwrite(Path path, byte[] bytes) throws IOException {
        try (DiskFile file = log.disk.open(path, Disk.Mode.CREATE_OR_TRUNCATE)) {
            file.write(ByteBuffer.wrap(bytes), 0);
            file.sync();
        }
        log.disk.syncDirectory(path.resolveSibling(""));
    }

    private byte[] bytesOf(Path path) {
        return Objects.requireNonNull(log.sim.durableBytes(path, 0, 1 << 20));
    }

    @ParameterizedTest
    @EnumSource
    void aDamagedFileFailsItsGroupAloneUntilItIsRestored(Damage damage) throws StorageException, IOException {
        SharedLogStore store = log.open();
        log.summarize(store, GROUP);
        log.summarize(store, OTHER);
        Path path = log.fileOf(GROUP, 1);
        byte[] sound = bytesOf(path);
        switch (damage) {
            case MISSING -> {
                log.disk.delete(path);
                log.disk.syncDirectory(path.resolveSibling(""));
            }
            case SHORT -> overwrite(path, Arrays.copyOf(sound, sound.length - 1));
            case FLIPPED -> log.sim.rot(path, 700, 3);
            case FOREIGN -> overwrite(path, bytesOf(log.fileOf(OTHER, 1)));
        }

        for (int life = 1; life <= 3; life++) {
            SharedLogStore current = store;
            assertThatThrownBy(() -> Recovered.read(current, GROUP, current.recoverGroup(GROUP)))
                    .isInstanceOf(GroupStorageException.class)
                    .hasMessageContaining(path.toString())
                    .hasMessageContaining("replace the replica");
            assertThatThrownBy(() -> current.recover(GROUP)).hasCauseInstanceOf(GroupStorageException.class);
            assertThatThrownBy(() -> current.append(GROUP, state(2, 0, 10), List.of()))
                    .isInstanceOf(GroupStorageException.class);
            log.summarize(store, OTHER);
            store = afterPowerCut();
            assertHolds(store, OTHER, entries(1, 1, 10 + 10L * life, 400));
        }
        overwrite(path, sound);
        assertHolds(store, GROUP, entries(1, 1, 10, 400));
    }

    @Test
    void aGroupWhoseFilesCannotBeWrittenFailsAloneAndLosesNothing() throws StorageException {
        SharedLogStore store = log.open();
        log.sim.setFault((operation, path) -> {
            if (path.equals(log.fileOf(GROUP, 1))) {
                throw new IOException("Input/output error");
            }
        });
        log.summarize(store, GROUP);
        assertThat(store.makeRoom(GROUP, 1))
                .as("one error may be a passing one")
                .isTrue();
        log.summarize(store, OTHER);
        assertThatThrownBy(() -> store.makeRoom(GROUP, 1)).isInstanceOf(GroupStorageException.class);
        for (int i = 0; i < 8; i++) {
            log.summarize(store, OTHER);
        }

        assertHolds(afterPowerCut(), GROUP, entries(1, 1, 10, 400));
    }

    @Test
    void aGroupWithoutItsSnapshotFails() throws StorageException {
        SharedLogStore store = log.open();
        store.appendSnapshot(GROUP, snapshot(50, 2));
        store.append(GROUP, state(2, 0, 50), List.of());

        assertThatThrownBy(() -> store.recoverGroup(GROUP))
                .isInstanceOf(GroupStorageException.class)
                .hasMessageContaining("no snapshot covers");
    }

    @Test
    void anErrorOfTheJournalFailsAllGroups() throws StorageException {
        SharedLogStore store = log.open();
        store.append(GROUP, state(1, 0, 0), List.of());
        log.sim.setFault(SimDisk.failing(SimDisk.Operation.SYNC, 1));

        assertThatThrownBy(store::sync).isExactlyInstanceOf(StorageException.class);
        assertThatThrownBy(() -> store.append(OTHER, state(1, 0, 0), List.of()))
                .isExactlyInstanceOf(StorageException.class);
        assertThat(store.hasSpace()).isFalse();
        assertThatThrownBy(() -> log.turn(store)).hasCauseInstanceOf(StorageException.class);
    }

    @Test
    void groupsWithoutTheirJournalAreRefused() throws StorageException {
        log.summarize(log.open(), GROUP);
        log.sim.remove(SharedFixture.ROOT.resolve("log"));

        assertThatThrownBy(this::afterPowerCut).hasMessageContaining("it has no segments");
    }

    @Test
    void manyDropsBeginARound() throws StorageException, IOException {
        SharedFixture run = new SharedFixture(new SharedLogOptions(SharedFixture.JOURNAL, 1 << 20, 2_000, 300));
        SharedLogStore store = run.open();
        for (long key = 1; key < 64; key++) {
            store.drop(key);
        }
        run.settle(store);

        Path summaries = SharedFixture.ROOT.resolve("log/snap");
        assertThat(run.disk.list(summaries)).isEmpty();

        store.drop(64);
        run.settle(store);

        assertThat(run.disk.list(summaries)).hasSize(1);
    }

    @Test
    void aDropDuringARoundIsAtomicAtEveryPowerCut() throws StorageException, IOException {
        boolean completed = false;
        for (int at = 1; !completed; at++) {
            SharedFixture run = new SharedFixture(SharedFixture.TINY);
            SharedLogStore store = run.open();
            run.summarize(store, GROUP);
            store.append(OTHER, state(1, 0, 10), entries(1, 1, 10, 400));
            store.sync();
            run.sim.setFault(SimDisk.dyingAt(at));
            boolean synced = false;
            try {
                store.drop(GROUP);
                store.sync();
                synced = true;
                run.settle(store);
                run.disk.syncDirectory(SharedFixture.ROOT);
                completed = true;
                assertThat(run.disk.list(SharedFixture.ROOT.resolve("groups"))).hasSize(1);
            } catch (StorageException | SimDisk.PowerOffException e) {
                assertThat(e).hasMessageContaining("the power is off");
            }
            run.sim.crash(new Random(at)::nextInt);

            store = run.open();
            boolean kept = store.groups().contains(GROUP);
            assertThat(kept && synced).isFalse();
            assertThat(run.disk.exists(run.fileOf(GROUP, 1))).isEqualTo(kept);
            assertHolds(store, GROUP, kept ? entries(1, 1, 10, 400) : List.of());
            assertHolds(store, OTHER, entries(1, 1, 10, 400));
        }
    }

    @Test
    void entriesAreReadWhileAnotherThreadMovesThemToFiles() throws Exception {
        SharedLogStore store = log.open();
        AtomicLong synced = new AtomicLong();
        AtomicBoolean done = new AtomicBoolean();
        CompletableFuture<Void> housekeeping = CompletableFuture.runAsync(() -> {
            while (!done.get()) {
                log.turn(store);
            }
        });
        try {
            while (synced.get() < 300 && !housekeeping.isDone()) {
                if (store.makeRoom(GROUP, 500)) {
                    long last = synced.incrementAndGet();
                    store.append(GROUP, state(1, 0, last), entries(1, last, last, 400));
                    store.sync();
                    long low = Math.max(1, last - 20);
                    assertThat(store.read(GROUP, low, last + 1, 1 << 20)).isEqualTo(entries(1, low, last, 400));
                }
            }
        } finally {
            done.set(true);
        }
        housekeeping.get(60, TimeUnit.SECONDS);

        assertHolds(afterPowerCut(), GROUP, entries(1, 1, 300, 400));
    }
}
