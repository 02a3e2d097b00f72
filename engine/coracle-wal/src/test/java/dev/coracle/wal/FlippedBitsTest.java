package dev.coracle.wal;

import static dev.coracle.wal.LogFixture.GROUP;
import static dev.coracle.wal.LogFixture.SMALL;
import static dev.coracle.wal.LogFixture.entry;
import static dev.coracle.wal.LogFixture.hex;
import static dev.coracle.wal.LogFixture.snapshot;
import static dev.coracle.wal.LogFixture.state;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import dev.coracle.contracts.Recovered;
import dev.coracle.node.Disk;
import dev.coracle.node.DiskFile;
import dev.coracle.node.StorageException;
import dev.coracle.raft.Bytes;
import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryType;
import dev.coracle.raft.HardState;
import dev.coracle.sim.SimDisk;
import dev.coracle.wal.internal.SegmentName;
import dev.coracle.wal.internal.SnapshotFiles;
import dev.coracle.wal.internal.SyncPositionFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Every single bit of a small log is flipped, one at a time. Opening notices the flip, or finds the same content, or cuts the
 * end of the log as torn; the last only where docs/internals/log.md says that damage looks like a torn tail.
 */
final class FlippedBitsTest {
    private static final WalOptions OPTIONS =
            SMALL.withSegmentBytes(1_024).withMaxBatchBytes(1_024).withMetadata(Bytes.of(hex("0102030405")));

    private static final String NEWEST = SnapshotFiles.fileName(snapshot(6, 2).id());

    private final SimDisk disk = new SimDisk();
    private final LogFixture log = new LogFixture(disk.process(), Path.of("/data"), OPTIONS);

    /** What was found, with how it was found. */
    private record Opened(Recovered recovered, Optional<Bytes> metadata, boolean torn) {}

    /** How many flips ended in which way. */
    private static final class Counts {
        private int refused;
        private int setAside;
        private int same;
        private int cut;

        void assertThatTheyAre(int expectedRefused, int expectedSetAside, int expectedSame, int expectedCut) {
            assertThat(List.of(refused, setAside, same, cut))
                    .as("refused, snapshot set aside, same content, cut as torn")
                    .containsExactly(expectedRefused, expectedSetAside, expectedSame, expectedCut);
        }
    }

    @BeforeEach
    void write() throws IOException, StorageException {
        log.saveSnapshot(snapshot(2, 1), new byte[] {1, 2, 3});
        log.saveSnapshot(snapshot(6, 2), new byte[] {4, 5, 6, 7});
        WalLogStore store = log.open();
        append(store, state(1, 1, 0), new Entry(1, 1, EntryType.CONF_CHANGE, hex("080010001801")));
        append(store, state(1, 1, 1), new Entry(1, 2, EntryType.NORMAL, null));
        append(store, state(1, 1, 2), entry(1, 3, 150));
        store.appendSnapshot(GROUP, snapshot(2, 1));
        append(store, state(2, 2, 2), entry(1, 4, 200));
        append(store, state(2, 2, 3), new Entry(2, 4, EntryType.NORMAL, null));
        append(store, state(2, 2, 4), entry(2, 5, 400));
        append(store, state(2, 2, 4), new Entry(2, 6, EntryType.CONF_CHANGE_V2, null));
        append(store, state(2, 2, 6), new Entry(2, 7, EntryType.NORMAL, hex("aabb"), hex("cc")));
        store.appendSnapshot(GROUP, snapshot(6, 2));
        append(store, state(2, 2, 6), entry(2, 8, 700));
        append(store, state(3, 0, 7), new Entry(3, 9, EntryType.NORMAL, null));
        append(store, state(3, 3, 8), entry(3, 10, 60));
        append(store, state(3, 3, 9), new Entry(3, 11, EntryType.CONF_CHANGE_V2, hex("0801")));
        append(store, state(3, 3, 9), new Entry(3, 12, EntryType.NORMAL, null));
        log.closeAsIfKilled(store);
        assertThat(log.disk.list(log.wal)).hasSize(3);
    }

    private static void append(WalLogStore store, HardState state, Entry entry) throws StorageException {
        store.append(GROUP, state, List.of(entry));
        store.sync();
        store.housekeeping().doWork(0);
    }

    @Tag("long")
    @Test
    void everyFlippedBitOfAClosedLogIsFoundOrHarmless() throws IOException, StorageException {
        log.open().close();
        flipAll().assertThatTheyAre(19_209, 0, 7_223, 0);
    }

    @Test
    @Tag("slow")
    void everyFlippedBitOfALogWhoseProcessDiedIsFoundBeforeTheLastMark() throws IOException, StorageException {
        flipAll().assertThatTheyAre(18_462, 0, 7_398, 572);
    }

    @Tag("long")
    @Test
    void everyFlippedBitOfALogThatAnotherProgramWroteIsFoundUpToTheCommitIndex() throws IOException, StorageException {
        log.forgetMark();
        flipAll().assertThatTheyAre(18_282, 0, 7_398, 752);
    }

    @Test
    void everyFlippedBitOfASnapshotLeadsToTheOneBefore() throws IOException, StorageException {
        flip(log.snap, NEWEST, new Counts()).assertThatTheyAre(0, 240, 0, 0);
    }

    @Test
    void everyFlippedBitOfTheOnlySnapshotIsRefused() throws IOException, StorageException {
        log.disk.delete(log.snap.resolve(SnapshotFiles.fileName(snapshot(2, 1).id())));
        log.disk.delete(log.wal.resolve(SegmentName.FIRST.fileName()));
        flip(log.snap, NEWEST, new Counts()).assertThatTheyAre(240, 0, 0, 0);
    }

    @Tag("long")
    @Test
    void everyFlippedBitOfTheMarkChangesNothing() throws IOException, StorageException {
        log.open().close();
        Path mark = SyncPositionFile.pathOf(log.wal);
        flip(mark.getParent(), mark.getFileName().toString(), new Counts()).assertThatTheyAre(0, 0, 8_192, 0);
    }

    private Counts flipAll() throws IOException, StorageException {
        Counts counts = new Counts();
        for (String name : log.disk.list(log.wal)) {
            flip(log.wal, name, counts);
        }
        return counts;
    }

    private Counts flip(Path directory, String name, Counts counts) throws IOException, StorageException {
        disk.kill();
        disk.crashKeeping(change -> true);
        Opened sound = open(disk.copy());
        assertThat(sound.torn()).isFalse();
        byte[] bytes = log.read(directory.resolve(name));
        for (int bit = 0; bit < bytes.length * 8; bit++) {
            SimDisk copy = disk.copy();
            try (DiskFile file = copy.process().open(directory.resolve(name), Disk.Mode.WRITE)) {
                file.write(ByteBuffer.wrap(new byte[] {(byte) (bytes[bit / 8] ^ 1 << bit % 8)}), bit / 8);
            }
            count(counts, copy, sound, name + " bit " + bit);
        }
        return counts;
    }

    private static void count(Counts counts, SimDisk flipped, Opened sound, String where) throws IOException {
        Opened found;
        try {
            found = open(flipped);
        } catch (StorageException e) {
            assertThat(e.getMessage())
                    .as(where)
                    .containsAnyOf("put back an exact copy of the files", "Restore the snapshot's file")
                    .containsAnyOf("is corrupt at", "cannot be used");
            assertThat(isSnapshotSetAside(flipped)).as(where).isFalse();
            counts.refused++;
            return;
        }
        boolean aside = isSnapshotSetAside(flipped);
        Recovered expected = sound.recovered();
        Recovered now = found.recovered();
        if (aside) {
            // The entries between the two snapshots are there again.
            assertThat(now.hardState()).isEqualTo(expected.hardState());
            assertThat(now.snapshot()).isEqualTo(snapshot(2, 1));
            assertThat(now.entries())
                    .endsWith(expected.entries().toArray(Entry[]::new))
                    .hasSize(10);
            counts.setAside++;
        } else if (now.equals(expected) && found.metadata().equals(sound.metadata())) {
            counts.same++;
        } else if (found.torn()) {
            assertThat(now.hardState().commit())
                    .as(where)
                    .isBetween(0L, expected.hardState().commit());
            assertThat(expected.entries()).as(where).startsWith(now.entries().toArray(Entry[]::new));
            counts.cut++;
        } else {
            fail("unnoticed, and the content is another one: " + where + ": " + now);
        }
    }

    private static boolean isSnapshotSetAside(SimDisk disk) throws IOException {
        return disk.process().list(Path.of("/data/snap")).stream().anyMatch(name -> name.endsWith(".broken"));
    }

    private static Opened open(SimDisk disk) throws StorageException {
        try (WalLogStore store = new LogFixture(disk.process(), Path.of("/data"), OPTIONS).open()) {
            return new Opened(
                    Recovered.of(store, GROUP),
                    store.metadata(),
                    store.tornTail().isPresent());
        }
    }
}
