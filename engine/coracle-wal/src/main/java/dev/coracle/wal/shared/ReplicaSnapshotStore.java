package dev.coracle.wal.shared;

import dev.coracle.node.Disk;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.StorageException;
import dev.coracle.raft.EntryId;
import dev.coracle.raft.SnapshotMetadata;
import dev.coracle.wal.FileSnapshotStore;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.List;

/** One replica's snapshot store. Its directory is created with the first snapshot. */
final class ReplicaSnapshotStore implements SnapshotStore {
    private final Disk disk;
    private final FileSnapshotStore files;

    /** Whether this object has durably created the snapshot directory. */
    private volatile boolean created;

    ReplicaSnapshotStore(Disk disk, Path directory) {
        this.disk = disk;
        this.files = FileSnapshotStore.forReading(disk, directory, ReplicaLogView.GROUP);
    }

    @Override
    public Sink create(long group, SnapshotMetadata metadata) throws StorageException {
        Sink sink = files.create(group, metadata);
        try {
            if (!created) {
                disk.createDurably(files.directory());
                created = true;
            }
            return sink;
        } catch (IOException e) {
            sink.close();
            return new FailedSink(e);
        }
    }

    @Override
    public Source open(long group, EntryId id) throws StorageException {
        return files.open(group, id);
    }

    @Override
    public List<EntryId> list(long group) throws StorageException {
        return exists() ? files.list(group) : List.of();
    }

    @Override
    public void purge(long group, EntryId newest, int keep) throws StorageException {
        if (exists()) {
            files.purge(group, newest, keep);
        }
    }

    @Override
    public void delete(long group, EntryId id) throws StorageException {
        files.delete(group, id);
    }

    void deleteTemporaries() throws StorageException {
        if (exists()) {
            files.deleteTemporaries();
        }
    }

    private boolean exists() throws StorageException {
        try {
            return created || disk.exists(files.directory());
        } catch (IOException e) {
            throw new StorageException("cannot read " + files.directory() + " (" + e + "). Repair the disk", e);
        }
    }

    /**
     * A snapshot sink that discards its data and throws the given exception on commit. It is returned when a snapshot
     * cannot be started, so that only that snapshot fails. Throwing from {@link #create} would stop the replica.
     */
    private record FailedSink(IOException cause) implements Sink {
        @Override
        public OutputStream data() {
            return OutputStream.nullOutputStream();
        }

        @Override
        public void commit() throws IOException {
            throw cause;
        }

        @Override
        public void close() {}
    }
}
