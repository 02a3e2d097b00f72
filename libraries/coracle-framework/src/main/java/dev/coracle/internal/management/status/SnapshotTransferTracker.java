package dev.coracle.internal.management.status;

import dev.coracle.SnapshotTransfer;
import dev.coracle.internal.foundation.bytes.CountingStream;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.StorageException;
import dev.coracle.raft.EntryId;
import dev.coracle.raft.SnapshotMetadata;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * Wraps the snapshot store that a member's transport uses, and tracks the progress of outgoing and incoming transfers.
 */
public final class SnapshotTransferTracker implements SnapshotStore {
    private final SnapshotStore store;
    private final IncomingSnapshotProgress reception = new IncomingSnapshotProgress();
    private final List<Sending> sending = new CopyOnWriteArrayList<>();

    public SnapshotTransferTracker(SnapshotStore store) {
        this.store = store;
    }

    public IncomingSnapshotProgress reception() {
        return reception;
    }

    /** Returns the outgoing transfers in progress, oldest first. */
    List<SnapshotTransfer> transfers() {
        return sending.stream()
                .map(each -> new SnapshotTransfer(each.receiver, each.metadata().index(), each.position, each.size()))
                .toList();
    }

    @Override
    public Source openToSend(long group, EntryId id, long receiver) throws StorageException {
        Sending source = new Sending(store.openToSend(group, id, receiver), receiver);
        sending.add(source);
        return source;
    }

    @Override
    public Sink create(long group, SnapshotMetadata metadata) throws StorageException {
        return reception.create(store, group, metadata);
    }

    @Override
    public Source open(long group, EntryId id) throws StorageException {
        return store.open(group, id);
    }

    @Override
    public List<EntryId> list(long group) throws StorageException {
        return store.list(group);
    }

    @Override
    public void purge(long group, EntryId newest, int keep) throws StorageException {
        store.purge(group, newest, keep);
    }

    @Override
    public void delete(long group, EntryId id) throws StorageException {
        store.delete(group, id);
    }

    private final class Sending implements Source {
        private final Source source;
        private final long receiver;

        /**
         * The number of snapshot bytes read so far. If an interrupted transfer was resumed, this includes the bytes
         * that the receiver already has, because they are read again.
         */
        private volatile long position;

        Sending(Source source, long receiver) {
            this.source = source;
            this.receiver = receiver;
        }

        @Override
        public SnapshotMetadata metadata() {
            return source.metadata();
        }

        @Override
        public long size() {
            return source.size();
        }

        @Override
        public InputStream data() {
            return new CountingStream(source.data(), (bytes, totalBytes) -> position = totalBytes);
        }

        @Override
        public void close() throws IOException {
            sending.remove(this);
            source.close();
        }
    }
}
