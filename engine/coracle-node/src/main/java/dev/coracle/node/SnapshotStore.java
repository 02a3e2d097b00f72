package dev.coracle.node;

import dev.coracle.raft.EntryId;
import dev.coracle.raft.SnapshotMetadata;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.List;

/** Stores snapshots durably. Their data is written and read as streams. Implementations must be thread-safe. */
public interface SnapshotStore {
    /** A snapshot that is being written. */
    interface Sink extends AutoCloseable {
        /** Returns the stream to which the snapshot's data is written. */
        OutputStream data();

        /** Makes the snapshot durable and visible in the store, replacing any snapshot with the same id. */
        void commit() throws StorageException, IOException;

        /** Discards the written data, unless the snapshot was committed. */
        @Override
        void close();
    }

    /** A snapshot that is being read. Its checksum is verified before the {@link #data} stream reports its end. */
    interface Source extends AutoCloseable {
        /** Returns the snapshot's index, term and configuration. */
        SnapshotMetadata metadata();

        /** Returns the size of the snapshot's data in bytes. */
        long size();

        /**
         * Returns a stream of the snapshot's data. Each call starts again at the first byte, and only one stream may be
         * read at a time. The stream throws an {@link IOException} if the snapshot is damaged.
         */
        InputStream data();

        @Override
        void close() throws IOException;
    }

    /** Starts writing a new snapshot. */
    Sink create(long group, SnapshotMetadata metadata) throws StorageException;

    /**
     * Opens a snapshot for reading.
     *
     * @throws StorageException if the snapshot is missing or its header is damaged
     */
    Source open(long group, EntryId id) throws StorageException;

    /**
     * Opens a snapshot that a transport will send to {@code receiver}. A store may override this to report the
     * transfer's progress.
     */
    default Source openToSend(long group, EntryId id, long receiver) throws StorageException {
        return open(group, id);
    }

    /**
     * Returns the ids of the stored snapshots, newest first. A damaged snapshot may be listed, since damage is detected
     * only by reading.
     */
    List<EntryId> list(long group) throws StorageException;

    /**
     * Deletes old snapshots. Among the snapshots up to and including {@code newest}, the most recent {@code keep} are
     * retained. Snapshots after {@code newest} are never deleted. A reader that has already opened a deleted snapshot
     * can finish reading it.
     */
    void purge(long group, EntryId newest, int keep) throws StorageException;

    /**
     * Deletes a snapshot, if it exists. Called for snapshots that were stored but never used. Open readers can
     * continue. The default does nothing, so the snapshot stays until it is purged.
     */
    default void delete(long group, EntryId id) throws StorageException {}

    /**
     * Returns true, once per request, if the store wants the node to take a new snapshot to free disk space. A store
     * asks for that if an incoming snapshot does not fit on the disk, and replacing the node's current snapshot would
     * free space. The node's event loop calls this method, so it must not block.
     */
    default boolean takeDemandForRoom(long group) {
        return false;
    }
}
