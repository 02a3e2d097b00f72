package dev.coracle.wal.shared;

import dev.coracle.node.Agent;
import dev.coracle.node.LogStore;
import dev.coracle.node.StorageException;
import dev.coracle.raft.Check;
import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryId;
import dev.coracle.raft.HardState;
import dev.coracle.raft.SnapshotMetadata;
import java.util.List;

/** One replica's view of the shared log, valid from the replica's start until it stops. */
final class ReplicaLogView implements LogStore {
    /** The group ID with which every replica accesses its log and snapshot views. */
    static final long GROUP = 0;

    private final SharedLogStore shared;
    private final long key;
    private final Recovered recovered;
    private final Agent housekeeping;

    /**
     * Whether this view is closed, after which it never modifies the log. This object's lock guards this field and all
     * writes to the log.
     */
    private boolean closed;

    ReplicaLogView(SharedLogStore shared, long key, Recovered recovered, Agent housekeeping) {
        this.shared = shared;
        this.key = key;
        this.recovered = recovered;
        this.housekeeping = housekeeping;
    }

    @Override
    public Recovered recover(long group) {
        requireGroup(group);
        return recovered;
    }

    @Override
    public List<EntryId> retainedTerms(long group) {
        requireGroup(group);
        return shared.retainedTerms(key);
    }

    @Override
    public List<Entry> read(long group, long low, long high, long maxSize) throws StorageException {
        requireGroup(group);
        return shared.read(key, low, high, maxSize);
    }

    @Override
    public long lowestWithin(long group, long low, long high, long bytes) {
        requireGroup(group);
        return shared.lowestWithin(key, low, high, bytes);
    }

    @Override
    public synchronized boolean makeRoom(long group, long bytes) throws StorageException {
        requireOpen(group);
        return shared.makeRoom(key, bytes);
    }

    @Override
    public synchronized void append(long group, HardState hardState, List<Entry> entries) throws StorageException {
        requireOpen(group);
        shared.append(key, hardState, entries);
    }

    @Override
    public synchronized void appendSnapshot(long group, SnapshotMetadata snapshot) throws StorageException {
        requireOpen(group);
        shared.appendSnapshot(key, snapshot);
    }

    @Override
    public synchronized void release(long group, long index) throws StorageException {
        requireOpen(group);
        shared.release(key, index);
    }

    @Override
    public void sync() throws StorageException {
        shared.sync();
    }

    @Override
    public void syncCommit() throws StorageException {
        shared.syncCommit();
    }

    @Override
    public int maxEntryBytes() {
        return shared.maxEntryBytes();
    }

    @Override
    public boolean hasSpace() {
        return shared.hasSpace();
    }

    @Override
    public long spareBytes() {
        return shared.spareBytes();
    }

    @Override
    public long usableBytes() {
        return shared.usableBytes();
    }

    @Override
    public long progressTowardsRoom() {
        return shared.progressTowardsRoom();
    }

    @Override
    public long syncs() {
        return shared.syncs();
    }

    @Override
    public Agent housekeeping() {
        return housekeeping;
    }

    /**
     * Closes this view without syncing. The data is synced when the replica is next recovered, or when the shared log
     * closes.
     */
    @Override
    public synchronized void close() {
        closed = true;
    }

    private void requireOpen(long group) {
        requireGroup(group);
        Check.that(!closed, "the log of replica %d was closed", key);
    }

    private static void requireGroup(long group) {
        if (group != GROUP) {
            throw new IllegalArgumentException("group " + group + " is not in this log, which holds only group 0");
        }
    }
}
