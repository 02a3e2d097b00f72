package dev.coracle.internal.state.checkpoint;

import dev.coracle.node.Disk;
import dev.coracle.node.DiskFile;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Iterator;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Reads a checkpoint's files as one concatenated stream. If a file is corrupt, the stream throws instead of returning
 * the file's last bytes.
 */
final class CheckpointInputStream extends InputStream {
    private final Checkpoint checkpoint;
    private final FailedCheckpointFileTracker suspects;
    private final Iterator<CheckpointFileList.File> remaining;
    private final CRC32C checksum = new CRC32C();

    /** The currently open file, or null. */
    private @Nullable Reading reading;

    private long position;
    private boolean closed;

    private record Reading(CheckpointFileList.File listed, DiskFile file) {}

    CheckpointInputStream(Checkpoint checkpoint, FailedCheckpointFileTracker suspects) {
        this.checkpoint = checkpoint;
        this.suspects = suspects;
        remaining = checkpoint.list().files().stream()
                .filter(file -> file.size() > 0)
                .iterator();
    }

    @Override
    public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public synchronized int read(byte[] target, int offset, int length) throws IOException {
        if (closed) {
            throw new IOException("the snapshot was closed, or reading it has failed");
        }
        if (reading == null && !remaining.hasNext()) {
            return length == 0 ? 0 : -1;
        }
        CheckpointFileList.File listed = reading == null ? remaining.next() : reading.listed();
        try {
            return read(reading == null ? open(listed) : reading, ByteBuffer.wrap(target, offset, length));
        } catch (IOException | Checkpoint.DamagedException e) {
            suspects.add(listed);
            close();
            throw e instanceof IOException cause
                    ? checkpoint.unreadable(listed, cause)
                    : new IOException(e.getMessage(), e);
        }
    }

    private Reading open(CheckpointFileList.File next) throws IOException {
        DirectoryTree tree = checkpoint.tree();
        reading = new Reading(next, tree.disk().open(tree.path(next.name()), Disk.Mode.READ));
        position = 0;
        checksum.reset();
        return reading;
    }

    private int read(Reading from, ByteBuffer target) throws IOException, Checkpoint.DamagedException {
        CheckpointFileList.File listed = from.listed();
        ByteBuffer piece =
                target.slice(target.position(), (int) Math.min(target.remaining(), listed.size() - position));
        int count = from.file().read(piece, position);
        checksum.update(piece.flip());
        position += count;
        boolean complete = position == listed.size();
        if (count < piece.capacity() || (complete && (int) checksum.getValue() != listed.checksum())) {
            throw checkpoint.damaged(listed, Checkpoint.WRONG_CHECKSUM);
        }
        if (complete) {
            closeFile();
        }
        return count;
    }

    private void closeFile() throws IOException {
        Reading last = reading;
        reading = null;
        if (last != null) {
            last.file().close();
        }
    }

    @Override
    public synchronized void close() throws IOException {
        closed = true;
        closeFile();
    }
}
