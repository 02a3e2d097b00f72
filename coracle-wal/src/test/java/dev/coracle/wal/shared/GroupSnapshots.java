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

    private SnapshotStore of(long group) {
        return stores.computeIfAbsent(group, key -> new MemorySnapshotStore());
    }

    @Override
    public Sink create(long group, SnapshotMetadata metadata) throws StorageException {
        return of(group).create(group, metadata);
    }

    @Override
    public Source open(long group, EntryId id) throws StorageException {
        return of(group).open(group, id);
    }

    @Override
    public List<EntryId> list(long group) throws StorageException {
        return of(group).list(group);
    }

    @Override
    public void purge(long group, EntryId newest, int keep) throws StorageException {
        of(group).purge(group, newest, keep);
    }

    @Override
    public void delete(long group, EntryId id) throws StorageException {
        of(group).delete(group, id);
    }
}
