package dev.coracle.internal.checkpoint;

import dev.coracle.internal.base.Logging;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.StorageException;
import java.io.IOException;
import java.io.OutputStream;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores a snapshot that arrives as one stream. The manifest goes to the {@code .snap} file, and the files to a checkpoint.
 * Another kind of snapshot goes to the {@code .snap} file whole.
 */
final class CheckpointSink implements SnapshotStore.Sink {
    private static final Logger LOG = LoggerFactory.getLogger(Logging.NAME);

    private final SnapshotStore.Sink snap;
    private final Checkpoints.Hold hold;
    private final Executor worker;
    private final Runnable onLackOfRoom;
    private final Manifest manifest = new Manifest();

    /** Set once the manifest of a checkpoint is complete. */
    private @Nullable Receiving receiving;

    /** Set during each write, and left set by one that fails: its caller may not have passed the failure on. */
    private boolean broken;

    private record Receiving(FileTree temporary, FileList list, Unpacker unpacker, EarlySync sync) {}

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

    /** @param worker syncs files early; what it does not get to is synced by {@link #commit} */
    CheckpointSink(SnapshotStore.Sink snap, Checkpoints.Hold hold, Executor worker, Runnable onLackOfRoom) {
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
        FileList list = manifest.files();
        if (list != null && receiving == null) {
            FileTree temporary = hold.newTemporary();
            temporary.createDirectories(list);
            requireRoom(temporary, list);
            receiving = new Receiving(
                    temporary, list, new Unpacker(temporary, list), new EarlySync(temporary, list, worker));
        }
        if (receiving == null) {
            snap.data().write(bytes, offset + taken, length - taken);
        } else {
            receiving.unpacker().write(bytes, offset + taken, length - taken);
            receiving.sync().advanceTo(receiving.unpacker().completeFiles());
            receiving.sync().limitBacklog(receiving.unpacker().partialBytes());
        }
    }

    private void requireRoom(FileTree tree, FileList list) throws IOException {
        long usableBytes = tree.disk().usableSpace(tree.root());
        if (usableBytes < list.totalBytes()) {
            onLackOfRoom.run();
            throw new IOException("the checkpoint needs " + list.totalBytes() + " bytes, and the disk of "
                    + tree.root().getParent() + " has " + usableBytes + " free. Make room");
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
            // Files that are newer than their checkpoint's directory would be read at every start.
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
