package dev.coracle.sim;

import dev.coracle.contracts.SnapshotStoreContract;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.storage.MemorySnapshotStore;

class MemorySnapshotStoreTest extends SnapshotStoreContract {
    @Override
    protected SnapshotStore open() {
        return new MemorySnapshotStore();
    }
}
