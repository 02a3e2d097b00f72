package dev.coracle.sim;

import dev.coracle.contracts.SnapshotStoreContract;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.StorageException;
import dev.coracle.node.storage.MemorySnapshotStore;
import dev.coracle.raft.EntryId;
import dev.coracle.raft.SnapshotMetadata;
import java.util.List;

/** The contract accepts a user's store that has only the methods of the first release. Add none to it. */
class FirstReleaseSnapshotStoreTest extends SnapshotStoreContract {
    @Override
    protected SnapshotStore open() {
        return new OldStore(new MemorySnapshotStore());
    }

    private record OldStore(SnapshotStore next) implements SnapshotStore {
        @Override
        public Sink create(long group, SnapshotMetadata metadata) throws StorageException {
            return next.create(group, metadata);
        }

        @Override
        public Source open(long group, EntryId id) throws StorageException {
            return next.open(group, id);
        }

        @Override
        public List<EntryId> list(long group) throws StorageException {
            return next.list(group);
        }

        @Override
        public void purge(long group, EntryId newest, int keep) throws StorageException {
            next.purge(group, newest, keep);
        }
    }
}
