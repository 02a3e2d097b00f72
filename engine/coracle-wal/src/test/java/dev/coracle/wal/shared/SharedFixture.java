package dev.coracle.wal.shared;

import static dev.coracle.contracts.Samples.entries;
import static dev.coracle.contracts.Samples.state;

import dev.coracle.contracts.Samples;
import dev.coracle.node.Disk;
import dev.coracle.node.StorageException;
import dev.coracle.raft.SnapshotMetadata;
import dev.coracle.sim.SimDisk;
import dev.coracle.wal.WalOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.Executor;

/** A shared log with tiny thresholds on a simulated disk. */
final class SharedFixture {
    static final Path ROOT = Path.of("/data");
    static final WalOptions JOURNAL =
            WalOptions.DEFAULTS.withSegmentBytes(8_192).withMaxBatchBytes(4_096).withLowSpaceBytes(0);
    static final SharedLogOptions TINY = new SharedLogOptions(JOURNAL, 4_000, 2_000, 300);

    final SimDisk sim = new SimDisk();
    final Disk disk = sim.process();
    final GroupSnapshots snapshots = new GroupSnapshots();
    Executor helpers = Runnable::run;
    private final SharedLogOptions options;
    private long nanos;

    SharedFixture(SharedLogOptions options) {
        this.options = options;
    }

    SharedLogStore open() throws StorageException {
        return SharedLogStore.open(disk, ROOT, snapshots::of, options, helpers);
    }

    Path fileOf(long group, long first) {
        return new HostDirectoryLayout(ROOT).entries(group, first);
    }

    void save(long group, SnapshotMetadata metadata) throws StorageException, IOException {
        Samples.save(snapshots, group, metadata, new byte[1]);
    }

    /** Gives housekeeping a turn, late enough for any retry. */
    int turn(SharedLogStore store) {
        nanos += 2_000_000_000L;
        return store.housekeeping().doWork(nanos);
    }

    /** Syncs, and completes all housekeeping that is due. */
    void settle(SharedLogStore store) throws StorageException {
        do {
            store.sync();
        } while (turn(store) > 0);
    }

    /** Writes enough to a group for a round, and completes it. */
    void summarize(SharedLogStore store, long group) throws StorageException {
        long last = store.recoverGroup(group).lastIndex();
        store.append(group, state(1, 0, last + 10), entries(1, last + 1, last + 10, 400));
        settle(store);
    }

    void cutPower() {
        sim.crashKeeping(change -> false);
    }
}
