package dev.coracle.sim;

import dev.coracle.contracts.LogStoreContract;
import dev.coracle.node.Agent;
import dev.coracle.node.LogStore;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.StorageException;
import dev.coracle.node.storage.MemoryLogStore;
import dev.coracle.node.storage.MemorySnapshotStore;
import dev.coracle.raft.Entry;
import dev.coracle.raft.HardState;
import dev.coracle.raft.SnapshotMetadata;
import java.util.List;

/** The contract accepts a user's log that has only the methods of the first release. Add none to it. */
class FirstReleaseLogStoreTest extends LogStoreContract {
    private final MemorySnapshotStore snapshots = new MemorySnapshotStore();
    private final LogStore store = new OldLog(new MemoryLogStore(snapshots, 8 << 20));

    @Override
    protected LogStore open() {
        return store;
    }

    @Override
    protected SnapshotStore snapshots() {
        return snapshots;
    }

    @Override
    protected boolean holdsSeveralGroups() {
        return true;
    }

    private record OldLog(LogStore next) implements LogStore {
        @Override
        public Recovered recover(long group) {
            return next.recover(group);
        }

        @Override
        public List<Entry> read(long group, long low, long high, long maxSize) throws StorageException {
            return next.read(group, low, high, maxSize);
        }

        @Override
        public long lowestWithin(long group, long low, long high, long bytes) {
            return next.lowestWithin(group, low, high, bytes);
        }

        @Override
        public void append(long group, HardState hardState, List<Entry> entries) throws StorageException {
            next.append(group, hardState, entries);
        }

        @Override
        public void appendSnapshot(long group, SnapshotMetadata snapshot) throws StorageException {
            next.appendSnapshot(group, snapshot);
        }

        @Override
        public void sync() throws StorageException {
            next.sync();
        }

        @Override
        public int maxEntryBytes() {
            return next.maxEntryBytes();
        }

        @Override
        public void release(long group, long index) throws StorageException {
            next.release(group, index);
        }

        @Override
        public boolean hasSpace() {
            return next.hasSpace();
        }

        @Override
        public long syncs() {
            return next.syncs();
        }

        @Override
        public Agent housekeeping() {
            return next.housekeeping();
        }

        @Override
        public void close() throws StorageException {
            next.close();
        }
    }
}
