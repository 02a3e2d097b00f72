package dev.coracle.wal.shared;

import static dev.coracle.contracts.Samples.entries;
import static dev.coracle.contracts.Samples.snapshot;
import static dev.coracle.contracts.Samples.state;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.contracts.Recovered;
import dev.coracle.contracts.Samples;
import dev.coracle.node.Disk;
import dev.coracle.node.LogStore;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.StorageException;
import dev.coracle.raft.Entry;
import dev.coracle.sim.SimDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The views of a host's replicas, and what a tool reads of their files. */
final class HostStorageTest {
    private static final long KEY = 5;

    private final SimDisk sim = new SimDisk();
    private final Disk disk = sim.process();
    private final HostStorage host = new HostStorage(disk, SharedFixture.ROOT, SharedFixture.TINY);

    private void settle() throws StorageException {
        LogStore root = host.openLog(HostStorage.ROOT);
        do {
            root.sync();
        } while (root.housekeeping().doWork(0) > 0);
    }

    @Test
    void aRestartedReplicaFindsItsLogAndFencesTheOldView() throws StorageException {
        LogStore first = host.openLog(KEY);
        first.append(0, state(1, 1, 2), entries(1, 1, 3, 10));

        assertThat(Recovered.of(host.openLog(KEY), 0).entries()).isEqualTo(entries(1, 1, 3, 10));
        assertThatThrownBy(() -> first.append(0, state(2, 2, 2), List.of())).hasMessageContaining("was closed");
    }

    @Test
    void aSnapshotWithoutItsDirectoryFailsAlone() throws StorageException, IOException {
        SnapshotStore snapshots = host.snapshots(KEY);
        host.openLog(KEY);
        assertThat(snapshots.list(0)).isEmpty();
        assertThat(disk.exists(host.directoryOf(KEY))).isFalse();
        sim.setFault((operation, path) -> {
            throw new IOException("No space left on device");
        });

        try (SnapshotStore.Sink sink = snapshots.create(0, snapshot(1, 1))) {
            assertThatThrownBy(sink::commit).isInstanceOf(IOException.class);
        }
        sim.clearFault();
        Samples.save(snapshots, 0, snapshot(1, 1), new byte[1]);
        sim.crashKeeping(change -> false);
        assertThat(new HostStorage(sim.process(), SharedFixture.ROOT, SharedFixture.TINY)
                        .snapshots(KEY)
                        .list(0))
                .hasSize(1);
    }

    @Test
    void aDropThatIsCutShortIsFinishedByTheNextStart() throws StorageException, IOException {
        host.openLog(KEY).append(0, state(1, 0, 10), entries(1, 1, 10, 400));
        Samples.save(host.snapshots(KEY), 0, snapshot(5, 1), new byte[1]);
        settle();
        host.drop(KEY);
        sim.crashKeeping(change -> false);

        assertThat(new HostStorage(disk, SharedFixture.ROOT, SharedFixture.TINY).keys())
                .isEmpty();
        assertThat(disk.exists(host.directoryOf(KEY))).isFalse();
    }

    @Test
    void aDirectoryWithoutRecordsIsFoundAndDropped() throws StorageException, IOException {
        host.snapshotFiles(KEY);
        assertThat(host.keys()).isEmpty();
        assertThat(host.keysWithFiles()).containsExactly(KEY);
        host.drop(KEY);
        settle();
        assertThat(disk.exists(host.directoryOf(KEY))).isFalse();
    }

    @Test
    void aHostIsRecognizedWithoutOneOfItsFolders() throws StorageException, IOException {
        host.keys();
        HostDirectoryLayout layout = new HostDirectoryLayout(SharedFixture.ROOT);
        for (Path lost : List.of(layout.groups(), layout.summaries())) {
            disk.rename(lost, lost.resolveSibling("moved"));
            assertThat(ReadOnlySharedLog.isIn(disk, SharedFixture.ROOT))
                    .as("without %s", lost)
                    .isTrue();
            disk.rename(lost.resolveSibling("moved"), lost);
        }
    }

    @Test
    void entryFilesOfAnUnknownKeyAreNeverTakenForAnEmptyLog() throws StorageException, IOException {
        host.openLog(KEY).append(0, state(1, 0, 10), entries(1, 1, 10, 400));
        settle();
        disk.rename(host.directoryOf(KEY), host.directoryOf(KEY + 1));

        assertThatThrownBy(() -> host.openLog(KEY + 1))
                .isInstanceOf(GroupStorageException.class)
                .hasMessageContaining("no record of the group");
    }

    @Test
    void aToolReadsEntriesFromFilesSummaryAndJournal() throws StorageException, IOException {
        LogStore log = host.openLog(KEY);
        log.append(0, state(1, 0, 10), entries(1, 1, 12, 400));
        settle();
        log.append(0, state(1, 0, 12), entries(1, 13, 14, 400));
        host.close();

        ReadOnlyGroupLog found =
                ReadOnlySharedLog.read(disk, SharedFixture.ROOT).log(KEY);
        List<Entry> read = new ArrayList<>();
        found.entries().read(2, 100, read::add);
        assertThat(found.hardState()).isEqualTo(state(1, 0, 12));
        assertThat(found.files()).isPositive();
        assertThat(read).isEqualTo(entries(1, 2, 14, 400));
    }
}
