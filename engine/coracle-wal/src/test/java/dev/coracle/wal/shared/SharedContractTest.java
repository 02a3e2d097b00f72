package dev.coracle.wal.shared;

import dev.coracle.contracts.LogStoreContract;
import dev.coracle.node.LogStore;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.StorageException;
import org.junit.jupiter.api.Tag;

/** The contract, with a round of housekeeping before each opening, which then reads files and a summary. */
@Tag("slow")
class SharedContractTest extends LogStoreContract {
    private final SharedFixture log = new SharedFixture(new SharedLogOptions(
            SharedFixture.JOURNAL.withSegmentBytes(64_000).withMaxBatchBytes(32_000), 100, 30_000, 1));

    @Override
    protected LogStore open() throws StorageException {
        try (SharedLogStore store = log.open()) {
            log.settle(store);
        }
        return log.open();
    }

    @Override
    protected SnapshotStore snapshots() {
        return log.snapshots;
    }

    @Override
    protected boolean retainsEntries() {
        return true;
    }

    @Override
    protected boolean holdsSeveralGroups() {
        return true;
    }
}
