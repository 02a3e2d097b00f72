package dev.coracle.wal.shared;

import dev.coracle.contracts.MemorySnapshotStore;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.StorageException;
import dev.coracle.raft.EntryId;
import dev.coracle.raft.SnapshotMetadata;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** The snapshots of several groups, in memory. They survive every crash. */
final class GroupSnapshots implements SnapshotStore {
    private final Map<Long, SnapshotStore> stores = new ConcurrentHashMap<>();

    SnapshotStore of(long group) {
        return stores.computeIfAbsent(group, key -> new MemorySnapshotStore());
    }

    @Override
    public Sink create(long group, SnapshotMetadata metadata) throws StorageException {
        return of(group).create(0, metadata);
    }

    @Override
    public Source open(long group, EntryId id) throws StorageException {
        return of(group).open(0, id);
    }

    @Override
    public List<EntryId> list(long group) throws StorageException {
        return of(group).list(0);
    }

    @Override
    public void purge(long group, EntryId newest, int keep) throws StorageException {
        of(group).purge(0, newest, keep);
    }

    @Override
    public void delete(long group, EntryId id) throws StorageException {
        of(group).delete(0, id);
    }
}
