package dev.coracle.wal;

import static dev.coracle.wal.LogFixture.GROUP;
import static dev.coracle.wal.LogFixture.SMALL;
import static dev.coracle.wal.LogFixture.entries;
import static dev.coracle.wal.LogFixture.entry;
import static dev.coracle.wal.LogFixture.state;
import static dev.coracle.wal.WalLogStoreTest.prepare;
import static dev.coracle.wal.WalLogStoreTest.segment;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.node.StorageException;
import dev.coracle.raft.HardState;
import dev.coracle.sim.SimDisk;
import dev.coracle.sim.SimDisk.Operation;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Space is taken before it is needed, and a disk that is full is waited for. */
final class FullDiskTest {
    private static final int SEGMENT_BYTES = 64 << 10;
    private static final int SECTOR_BYTES = 512;
    private static final long SECOND = 1_000_000_000;

    private final SimDisk disk = new SimDisk();
    private final LogFixture log = new LogFixture(disk.process(), Path.of("/data"), SMALL);

    @Test
    void theFirstSegmentIsFilledWithZerosBeforeTheLogIsThere() {
        disk.setFault((operation, path) -> {
            if (operation == Operation.SYNC) {
                throw new SimDisk.PowerOffException();
            }
        });
        assertThatThrownBy(log::open).isInstanceOf(StorageException.class);
        assertThat(disk.unsynced()).as("sectors that are written").isGreaterThan(SEGMENT_BYTES / SECTOR_BYTES);
    }

    @Test
    void withoutRoomForItsFirstSegmentALogIsNotCreated() throws StorageException {
        disk.setCapacity(SEGMENT_BYTES - 100);
        assertThatThrownBy(log::open)
                .isInstanceOf(StorageException.class)
                .hasMessageContaining("has no space for the first segment of /data/wal: 65436 bytes are left")
                .hasMessageContaining("Free at least 100 more, then restart the member");

        disk.setCapacity(2 * SEGMENT_BYTES);
        assertThat(log.recovered().entries()).isEmpty();
    }

    @Test
    void aFullDiskHasRoomInTheSegmentAtHandAndThenTheWriterWaits() throws IOException, StorageException {
        try (WalLogStore store = log.open()) {
            fill();
            int appended = 0;
            while (store.makeRoom(GROUP, 1_100)) {
                appended++;
                store.append(GROUP, state(1, 1, 0), List.of(entry(1, appended, 1_000)));
                store.sync();
            }
            assertThat(appended).as("of 65,536 bytes").isBetween(57, 63);
            assertThat(store.makeRoom(GROUP, 1_100)).as("asked again").isFalse();
            assertThat(log.disk.list(log.wal)).containsExactly(segment(0, 0));

            disk.setCapacity(1_000_000);
            assertThat(store.makeRoom(GROUP, 1_100)).isTrue();
            store.append(GROUP, HardState.EMPTY, entries(1, appended + 1, appended + 1, 1_000));
            store.sync();
            assertThat(log.disk.list(log.wal)).hasSizeBetween(1, 2);
        }
    }

    @Test
    void onAFullDiskAWriteThatDoesNotFitTakesThePreparedSegment() throws IOException, StorageException {
        try (WalLogStore store = log.open()) {
            prepare(store);
            fill();
            store.append(GROUP, state(1, 1, 0), entries(1, 1, 6, 10_000));
            store.sync();
            assertThat(log.disk.list(log.wal)).containsExactly("0.tmp", segment(0, 0));
            assertThat(store.makeRoom(GROUP, SEGMENT_BYTES))
                    .as("more than a segment")
                    .isFalse();
            assertThat(log.disk.list(log.wal)).containsExactly("0.tmp", segment(0, 0));

            assertThat(store.makeRoom(GROUP, 10_100)).isTrue();
            assertThat(log.disk.list(log.wal)).containsExactly(segment(0, 0), segment(1, 7));
            store.append(GROUP, state(1, 1, 0), List.of(entry(1, 7, 10_000)));
            store.sync();
        }
        assertThat(log.recovered().entries()).isEqualTo(entries(1, 1, 7, 10_000));
    }

    @Test
    void aSegmentThatWasMadeOnTheSpotHasNoSpaceYet() throws IOException, StorageException {
        try (WalLogStore store = log.open()) {
            store.append(GROUP, state(1, 1, 0), entries(1, 1, 7, 10_000));
            store.sync();
            assertThat(log.disk.list(log.wal)).containsExactly(segment(0, 0), segment(1, 8));
            fill();
            assertThat(store.makeRoom(GROUP, 1_100)).isFalse();
        }
        disk.setCapacity(Long.MAX_VALUE);
        try (WalLogStore store = log.open()) {
            fill();
            assertThat(store.makeRoom(GROUP, 1_100)).as("after a restart").isFalse();

            disk.setCapacity(disk.usedBytes() + 5_000);
            assertThat(store.makeRoom(GROUP, 1_100)).isTrue();
            store.append(GROUP, HardState.EMPTY, entries(1, 8, 8, 1_000));
            store.sync();
        }
        assertThat(log.recovered().entries()).hasSize(8);
    }

    /** Another program fills the disk before one of the log's operations. */
    @Test
    void aDiskThatGetsFullAtAnyMomentIsWaitedFor() throws IOException, StorageException {
        int operations = 0;
        for (int at = 0; at <= operations; at++) {
            SimDisk sim = new SimDisk();
            LogFixture run = new LogFixture(sim.process(), Path.of("/data"), SMALL);
            int[] count = {0};
            int fillAt = at;
            try (WalLogStore store = run.open()) {
                sim.setFault((operation, path) -> {
                    if (count[0]++ == fillAt) {
                        sim.setCapacity(sim.usedBytes());
                    }
                });
                for (int i = 1; i <= 16; i++) {
                    if (!store.makeRoom(GROUP, 10_200)) {
                        assertThat(run.disk.list(run.wal)).doesNotContain("new.tmp");
                        sim.setCapacity(Long.MAX_VALUE);
                        assertThat(store.makeRoom(GROUP, 10_200)).isTrue();
                    }
                    store.append(GROUP, state(1, 1, 0), List.of(entry(1, i, 10_000)));
                    store.sync();
                }
            }
            operations = count[0];
            sim.clearFault();
            sim.setCapacity(Long.MAX_VALUE);
            assertThat(run.recovered().entries()).as("full at %d", at).isEqualTo(entries(1, 1, 16, 10_000));
        }
    }

    @Test
    void aWriteKeepsItsRoomIfASegmentIsBegunInItsMiddle() throws IOException, StorageException {
        try (WalLogStore store = log.open()) {
            assertThat(store.makeRoom(GROUP, 9 * 10_200)).isTrue();
            store.append(GROUP, state(1, 1, 0), entries(1, 1, 7, 10_000));
            store.sync();
            assertThat(log.disk.list(log.wal)).containsExactly(segment(0, 0), segment(1, 8));
            fill();
            store.append(GROUP, HardState.EMPTY, entries(1, 8, 9, 10_000));
            store.sync();
        }
        disk.setCapacity(Long.MAX_VALUE);
        assertThat(log.recovered().entries()).isEqualTo(entries(1, 1, 9, 10_000));
    }

    /** A directory needs another block now and then. */
    @Test
    void aSegmentWhoseNameFindsNoRoomIsGivenUp() throws IOException, StorageException {
        try (WalLogStore store = log.open()) {
            prepare(store);
            store.append(GROUP, state(1, 1, 0), entries(1, 1, 6, 10_000));
            fill();
            disk.setFault((operation, path) -> {
                if (operation == Operation.RENAME) {
                    throw new IOException("No space left on device");
                }
            });
            assertThat(store.makeRoom(GROUP, 10_200)).isFalse();

            disk.setCapacity(Long.MAX_VALUE);
            store.append(GROUP, HardState.EMPTY, entries(1, 7, 8, 10_000));
            store.sync();
            assertThat(log.disk.list(log.wal)).containsExactly(segment(0, 0));

            disk.clearFault();
            store.append(GROUP, HardState.EMPTY, entries(1, 9, 9, 10_000));
            store.sync();
            assertThat(log.disk.list(log.wal)).containsExactly(segment(0, 0), segment(1, 10));
        }
        assertThat(log.recovered().entries()).isEqualTo(entries(1, 1, 9, 10_000));
    }

    @Test
    void takingSpaceFailsForGoodIfTheErrorMayBeThatOfUnsyncedRecords() throws StorageException {
        try (WalLogStore store = log.open()) {
            store.append(GROUP, state(1, 1, 0), entries(1, 1, 1, 10));
            store.sync();
            store.append(GROUP, state(1, 1, 1), List.of());
            store.sync();
            disk.setFault((operation, path) -> {
                throw new IOException("No space left on device");
            });
            assertThatThrownBy(() -> store.makeRoom(GROUP, 10_000)).isInstanceOf(StorageException.class);
            disk.clearFault();
            assertThatThrownBy(store::sync).isInstanceOf(StorageException.class);
        }
    }

    @Test
    void purgingMakesRoomOnAFullDisk() throws IOException, StorageException {
        try (WalLogStore store = log.open()) {
            for (int i = 1; i <= 21; i++) {
                store.append(GROUP, state(1, 1, i - 1), List.of(entry(1, i, 10_000)));
                store.sync();
            }
            log.saveSnapshot(LogFixture.snapshot(20, 1), new byte[10]);
            store.appendSnapshot(GROUP, LogFixture.snapshot(20, 1));
            store.sync();
            fill();
            assertThat(store.makeRoom(GROUP, 10_100)).isFalse();
            store.release(GROUP, 20);
            prepare(store);
            assertThat(store.makeRoom(GROUP, 10_100)).isTrue();
        }
    }

    /** Each time the disk is full again before the next segment is made of the released one. */
    @Test
    void releasedSegmentsLeaveThePreparedOneAlone() throws IOException, StorageException {
        try (WalLogStore store = log.open()) {
            for (int i = 1; i <= 35; i++) {
                prepare(store);
                store.append(GROUP, state(1, 1, i - 1), List.of(entry(1, i, 10_000)));
                store.sync();
            }
            prepare(store);
            log.saveSnapshot(LogFixture.snapshot(34, 1), new byte[10]);
            store.appendSnapshot(GROUP, LogFixture.snapshot(34, 1));
            store.sync();
            for (int released = 7; released <= 28; released += 7) {
                disk.setCapacity(10_000_000);
                store.release(GROUP, released);
                prepare(store);
                fill();
                prepare(store);
            }
            disk.setCapacity(10_000_000);
            store.append(GROUP, HardState.EMPTY, entries(1, 36, 50, 10_000));
            store.sync();
        }
        assertThat(log.recovered().entries()).isEqualTo(entries(1, 35, 50, 10_000));
    }

    @Test
    void aSegmentThatCannotBePreparedIsTriedAgainASecondLater() throws IOException, StorageException {
        LogFixture large = new LogFixture(disk.process(), Path.of("/large"), SMALL.withSegmentBytes(3 << 20));
        try (WalLogStore store = large.open()) {
            store.housekeeping().doWork(0);
            store.housekeeping().doWork(0);
            assertThat(large.disk.list(large.wal)).containsExactly("0.tmp", segment(0, 0));
            disk.setFault((operation, path) -> {
                if (operation == Operation.WRITE && path.endsWith("0.tmp")) {
                    throw new IOException("No space left on device");
                }
            });
            assertThat(store.housekeeping().doWork(1)).isZero();
            disk.clearFault();
            assertThat(large.disk.list(large.wal)).containsExactly(segment(0, 0));
            assertThat(store.housekeeping().doWork(SECOND)).isZero();
            assertThat(store.housekeeping().doWork(1 + SECOND)).isPositive();
            assertThat(large.disk.list(large.wal)).containsExactly(segment(0, 0), "1.tmp");
            store.append(GROUP, state(1, 1, 0), entries(1, 1, 1, 10));
            store.sync();
        }
    }

    @Test
    void aTornTailOnAFullDiskIsNotCutBeforeItCanBeKept() throws IOException, StorageException {
        WalLogStore store = log.open();
        store.append(GROUP, state(1, 1, 0), entries(1, 1, 3, 1_000));
        log.closeAsIfKilled(store);
        Path path = log.wal.resolve(segment(0, 0));
        byte[] bytes = log.read(path);
        bytes[2_300] ^= 1;
        log.write(path, bytes);
        fill();
        assertThatThrownBy(log::open)
                .isInstanceOf(StorageException.class)
                .hasMessageContaining("has no space for a copy of " + path + ", whose end is torn")
                .hasMessageContaining("Free at least");
        assertThat(log.read(path)).isEqualTo(bytes);

        disk.setCapacity(1_000_000);
        assertThat(log.recovered().entries()).isEqualTo(entries(1, 1, 2, 1_000));
    }

    /** Leaves nothing free. */
    private void fill() {
        disk.setCapacity(disk.usedBytes());
    }
}
