package dev.coracle.internal.state.checkpoint;

import dev.coracle.internal.foundation.base.FrameworkLogging;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.StorageException;
import java.io.IOException;
import java.io.OutputStream;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores a snapshot that arrives as a single stream. For a checkpoint, the manifest (the header and the list of files)
 * is written to the {@code .snap} file, and the files are written to a checkpoint directory. Any other snapshot is
 * written entirely to the {@code .snap} file.
 */
final class ReceivedCheckpointWriter implements SnapshotStore.Sink {
    private static final Logger LOG = LoggerFactory.getLogger(FrameworkLogging.NAME);

    private final SnapshotStore.Sink snap;
    private final CheckpointDirectories.Hold hold;
    private final Executor worker;
    private final Runnable onLackOfRoom;
    private final CheckpointManifest manifest = new CheckpointManifest();

    /** The state of the incoming checkpoint, or null until a checkpoint's manifest has been received completely. */
    private @Nullable Receiving receiving;

    /**
     * Whether a write has started but not succeeded. This flag prevents an incomplete snapshot from being committed
     * even if the writer ignored the exception.
     */
    private boolean broken;

    private record Receiving(
            DirectoryTree temporary,
            CheckpointFileList list,
            CheckpointFileExtractor unpacker,
            BackgroundFileSyncer sync) {}

    private final OutputStream data = new OutputStream() {
        @Override
        public void write(int value) throws IOException {
            write(new byte[] {(byte) value}, 0, 1);
        }

        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
            requireUnbroken();
            broken = true;
            split(bytes, offset, length);
            broken = false;
        }
    };

    /**
     * Creates a sink for one snapshot.
     *
     * @param worker the executor that syncs received files to disk in the background. {@link #commit} syncs the files
     *     that the executor has not synced yet
     */
    ReceivedCheckpointWriter(
            SnapshotStore.Sink snap, CheckpointDirectories.Hold hold, Executor worker, Runnable onLackOfRoom) {
        this.snap = snap;
        this.hold = hold;
        this.worker = worker;
        this.onLackOfRoom = onLackOfRoom;
    }

    @Override
    public OutputStream data() {
        return data;
    }

    private void split(byte[] bytes, int offset, int length) throws IOException {
        int taken = manifest.add(bytes, offset, length);
        snap.data().write(bytes, offset, taken);
        CheckpointFileList list = manifest.files();
        if (list != null && receiving == null) {
            DirectoryTree temporary = hold.newTemporary();
            temporary.createDirectories(list);
            requireRoom(temporary, list);
            receiving = new Receiving(
                    temporary,
                    list,
                    new CheckpointFileExtractor(temporary, list),
                    new BackgroundFileSyncer(temporary, list, worker));
        }
        if (receiving == null) {
            snap.data().write(bytes, offset + taken, length - taken);
        } else {
            receiving.unpacker().write(bytes, offset + taken, length - taken);
            receiving.sync().advanceTo(receiving.unpacker().completeFiles());
            receiving.sync().limitBacklog(receiving.unpacker().partialBytes());
        }
    }

    private void requireRoom(DirectoryTree tree, CheckpointFileList list) throws IOException {
        long usableBytes = tree.disk().usableSpace(tree.root());
        if (usableBytes < list.totalBytes()) {
            onLackOfRoom.run();
            throw new IOException("the checkpoint needs " + list.totalBytes() + " bytes, and the disk of "
                    + tree.root().getParent() + " has " + usableBytes + " free. Free up space");
        }
    }

    private void requireUnbroken() throws IOException {
        if (broken) {
            throw new IOException("the snapshot was closed, or not all of it could be written");
        }
    }

    @Override
    public void commit() throws StorageException, IOException {
        requireUnbroken();
        broken = true;
        manifest.requireValidEnd();
        if (receiving != null) {
            receiving.unpacker().finish();
            receiving.sync().finish();
            // Touch the directory, so that it is newer than its files. At every start, the member verifies the checksum
            // of each file that is newer than its directory. Touching the directory avoids that work for the files just
            // received.
            receiving.temporary().touch();
            hold.publish(receiving.temporary(), receiving.list());
        }
        snap.commit();
    }

    @Override
    public void close() {
        broken = true;
        try (hold;
                snap) {
            if (receiving != null) {
                receiving.sync().cancel();
                receiving.unpacker().close();
            }
        } catch (IOException e) {
            LOG.debug("a file of an unfinished snapshot cannot be closed", e);
        }
    }
}
