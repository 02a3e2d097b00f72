package dev.coracle.sim;

import dev.coracle.node.SnapshotStore;
import dev.coracle.node.StorageException;
import dev.coracle.node.storage.MemorySnapshotStore;
import dev.coracle.raft.EntryId;
import dev.coracle.raft.SnapshotMetadata;
import java.io.IOException;
import java.io.OutputStream;
import java.util.List;

/**
 * A snapshot store on a simulated disk. A snapshot is durable once it is committed, and is lost in a crash before that.
 */
public final class SimSnapshotStore implements SnapshotStore {
    private final MemorySnapshotStore durable = new MemorySnapshotStore();

    private volatile boolean full;

    /** Creates an empty snapshot store. */
    public SimSnapshotStore() {}

    /** Sets whether the disk is too full to store another snapshot. */
    public void setFull(boolean value) {
        full = value;
    }

    MemorySnapshotStore durable() {
        return durable;
    }

    @Override
    public Sink create(long group, SnapshotMetadata metadata) {
        Sink sink = durable.create(group, metadata);
        return new Sink() {
            @Override
            public OutputStream data() {
                return sink.data();
            }

            @Override
            public void commit() throws StorageException, IOException {
                if (full) {
                    throw new IOException("simulated: no space left on device");
                }
                sink.commit();
            }

            @Override
            public void close() {
                sink.close();
            }
        };
    }

    @Override
    public Source open(long group, EntryId id) throws StorageException {
        return durable.open(group, id);
    }

    @Override
    public List<EntryId> list(long group) {
        return durable.list(group);
    }

    @Override
    public void purge(long group, EntryId newest, int keep) {
        durable.purge(group, newest, keep);
    }

    @Override
    public void delete(long group, EntryId id) {
        durable.delete(group, id);
    }
}
