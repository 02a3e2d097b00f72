package dev.coracle.internal.state.checkpoint;

import dev.coracle.node.Disk;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.StorageException;
import dev.coracle.raft.EntryId;
import dev.coracle.raft.SnapshotMetadata;
import dev.coracle.wal.FileSnapshotStore;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.util.List;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot store whose snapshots may be checkpoints. It presents them in one of two forms. For transfers and backups,
 * a snapshot is a single stream: the {@link CheckpointManifest}, followed by the contents of the files. For the member's own
 * node, a snapshot is only the manifest, because the {@link DiskStateMachineLifecycle} uses the files in place. Snapshots that are
 * not checkpoints are passed through unchanged.
 */
public final class CheckpointSnapshotStore implements SnapshotStore {
    private final CheckpointDirectories checkpoints;
    private final SnapshotStore snapshots;

    /** Whether snapshot streams include the contents of the files, or only the header and the list of files. */
    private final boolean whole;

    /** The executor that releases a checkpoint after it has been read. Releasing may delete the checkpoint. */
    private final Executor releaser;

    /** The executor that syncs received files in the background. It is allowed to drop tasks. */
    private final Executor syncer;

    private CheckpointSnapshotStore(
            CheckpointDirectories checkpoints, boolean whole, Executor releaser, Executor syncer) {
        this.checkpoints = checkpoints;
        this.snapshots = checkpoints.snapshots();
        this.whole = whole;
        this.releaser = releaser;
        this.syncer = syncer;
    }

    /**
     * Returns the snapshot store for the member's own Raft node. A checkpoint's stream in this store contains only the
     * header and the list of files, because the node uses the files in place.
     */
    public static SnapshotStore forNode(CheckpointDirectories checkpoints) {
        return new CheckpointSnapshotStore(checkpoints, false, Runnable::run, task -> {});
    }

    /**
     * Returns a read-only snapshot store for a process that has not locked the data directory. A checkpoint's stream in
     * this store contains only the header and the list of files.
     */
    public static SnapshotStore forReading(Disk disk, FileSnapshotStore snapshots) {
        CheckpointDirectories checkpoints = new CheckpointDirectories(disk, snapshots);
        checkpoints.close();
        return forNode(checkpoints);
    }

    /**
     * Returns a snapshot store for a stopped member. In this store, a checkpoint's stream includes the contents of the
     * checkpoint's files.
     */
    public static SnapshotStore forStreams(CheckpointDirectories checkpoints) {
        return new CheckpointSnapshotStore(checkpoints, true, Runnable::run, task -> {});
    }

    /**
     * Returns a snapshot store for a running member, in which a checkpoint's stream includes the contents of its files.
     *
     * @param worker the executor that syncs received files and deletes checkpoints, so that this work never blocks a
     *     transfer's thread
     */
    public static SnapshotStore forStreams(CheckpointDirectories checkpoints, Executor worker) {
        return new CheckpointSnapshotStore(checkpoints, true, worker, worker);
    }

    @Override
    public Sink create(long group, SnapshotMetadata metadata) throws StorageException {
        Sink snap = snapshots.create(group, metadata);
        return whole
                ? new ReceivedCheckpointWriter(
                        snap, checkpoints.hold(metadata.index()), syncer, checkpoints::onLackOfRoom)
                : snap;
    }

    /** {@inheritDoc} Checks the names and sizes of a checkpoint's files; their checksums are verified as they are read. */
    @Override
    public Source open(long group, EntryId id) throws StorageException {
        CheckpointDirectories.Hold hold = checkpoints.hold(id.index());
        Source snap = null;
        boolean held = false;
        try {
            snap = snapshots.open(group, id);
            CheckpointManifest manifest = CheckpointManifest.read(snap.data());
            Checkpoint checkpoint = checkpoints.namedBy(snap, manifest);
            if (checkpoint == null) {
                Source plain = snap;
                snap = null;
                return plain;
            }
            String known = whole ? checkpoints.suspects().lastingFault() : null;
            if (known != null) {
                throw new StorageException(known);
            }
            checkpoints.suspects().check(checkpoint);
            held = true;
            Source opened = new CheckpointSource(snap, manifest, checkpoint, hold);
            snap = manifest.hasEffects() ? null : snap;
            return opened;
        } catch (IOException e) {
            throw new StorageException(
                    "the snapshot at index " + id.index() + ": " + e.getMessage()
                            + ". Repair the disk, or let this member join again",
                    e);
        } finally {
            closeQuietly(snap);
            if (!held) {
                hold.close();
            }
        }
    }

    private static void closeQuietly(@Nullable AutoCloseable reader) {
        try {
            if (reader != null) {
                reader.close();
            }
        } catch (Exception e) {
            // Ignore the error: the file was only read, so no data is lost.
        }
    }

    @Override
    public List<EntryId> list(long group) throws StorageException {
        return snapshots.list(group);
    }

    @Override
    public void purge(long group, EntryId newest, int keep) throws StorageException {
        snapshots.purge(group, newest, keep);
        checkpoints.onPurged();
    }

    @Override
    public void delete(long group, EntryId id) throws StorageException {
        snapshots.delete(group, id);
        checkpoints.sweep();
    }

    @Override
    public boolean takeDemandForRoom(long group) {
        return checkpoints.takeDemandForRoom();
    }

    private final class CheckpointSource implements Source {
        private final SnapshotMetadata metadata;

        /**
         * The open {@code .snap} file that holds the checkpoint's manifest (its header and list of files), or null if
         * the whole manifest is in memory.
         */
        private final @Nullable Source snap;

        private final CheckpointManifest manifest;
        private final Checkpoint checkpoint;
        private final CheckpointDirectories.Hold hold;
        private volatile @Nullable CheckpointInputStream packer;

        CheckpointSource(
                Source file, CheckpointManifest manifest, Checkpoint checkpoint, CheckpointDirectories.Hold hold) {
            this.metadata = file.metadata();
            this.snap = manifest.hasEffects() ? file : null;
            this.manifest = manifest;
            this.checkpoint = checkpoint;
            this.hold = hold;
        }

        @Override
        public SnapshotMetadata metadata() {
            return metadata;
        }

        @Override
        public long size() {
            return manifest.size() + (whole ? checkpoint.list().totalBytes() : 0);
        }

        @Override
        public InputStream data() {
            InputStream head = snap == null ? new ByteArrayInputStream(manifest.bytes()) : snap.data();
            if (!whole) {
                return head;
            }
            closeQuietly(packer);
            CheckpointInputStream files = new CheckpointInputStream(checkpoint, checkpoints.suspects());
            packer = files;
            return new SequenceInputStream(head, files);
        }

        @Override
        public void close() {
            closeQuietly(packer);
            closeQuietly(snap);
            releaser.execute(hold::close);
        }
    }
}
