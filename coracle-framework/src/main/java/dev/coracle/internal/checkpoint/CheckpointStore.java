package dev.coracle.internal.checkpoint;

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
 * The snapshots of a data directory that may hold checkpoints, in one of two forms. For transfers and backups a snapshot is one
 * stream: the {@link Manifest}, then the bytes of the files. For the member's own node it is only the manifest, since its
 * {@link DiskMachine} uses the files where they are. Other kinds of snapshot pass unchanged.
 */
public final class CheckpointStore implements SnapshotStore {
    private final Checkpoints checkpoints;
    private final SnapshotStore snapshots;

    /** Whether the streams include the files. */
    private final boolean whole;

    /** Releases a checkpoint that was read, which may delete it. */
    private final Executor releaser;

    /** Syncs received files early. It may drop its tasks. */
    private final Executor syncer;

    private CheckpointStore(Checkpoints checkpoints, boolean whole, Executor releaser, Executor syncer) {
        this.checkpoints = checkpoints;
        this.snapshots = checkpoints.snapshots();
        this.whole = whole;
        this.releaser = releaser;
        this.syncer = syncer;
    }

    /** The manifests alone. */
    public static SnapshotStore forNode(Checkpoints checkpoints) {
        return new CheckpointStore(checkpoints, false, Runnable::run, task -> {});
    }

    /** The manifests, for a process that has not locked the data directory and so must change nothing. */
    public static SnapshotStore forReading(Disk disk, FileSnapshotStore snapshots) {
        Checkpoints checkpoints = new Checkpoints(disk, snapshots);
        checkpoints.close();
        return forNode(checkpoints);
    }

    /** Whole streams, for a member that does not run. */
    public static SnapshotStore forStreams(Checkpoints checkpoints) {
        return new CheckpointStore(checkpoints, true, Runnable::run, task -> {});
    }

    /**
     * Whole streams, for the member that runs a machine.
     *
     * @param worker syncs received files, and deletes checkpoints: a transfer may end on a thread that must not wait
     */
    public static SnapshotStore forStreams(Checkpoints checkpoints, Executor worker) {
        return new CheckpointStore(checkpoints, true, worker, worker);
    }

    @Override
    public Sink create(long group, SnapshotMetadata metadata) throws StorageException {
        Sink snap = snapshots.create(group, metadata);
        return whole
                ? new CheckpointSink(snap, checkpoints.hold(metadata.index()), syncer, checkpoints::onLackOfRoom)
                : snap;
    }

    /** {@inheritDoc} Checks the names and sizes of a checkpoint's files; their checksums are verified as they are read. */
    @Override
    public Source open(long group, EntryId id) throws StorageException {
        Checkpoints.Hold hold = checkpoints.hold(id.index());
        Source snap = null;
        boolean held = false;
        try {
            snap = snapshots.open(group, id);
            Manifest manifest = Manifest.read(snap.data());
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
            // Nothing was written.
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

        /** The file with the manifest; null if that is in memory as a whole. */
        private final @Nullable Source snap;

        private final Manifest manifest;
        private final Checkpoint checkpoint;
        private final Checkpoints.Hold hold;
        private volatile @Nullable Packer packer;

        CheckpointSource(Source file, Manifest manifest, Checkpoint checkpoint, Checkpoints.Hold hold) {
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
            Packer files = new Packer(checkpoint, checkpoints.suspects());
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
