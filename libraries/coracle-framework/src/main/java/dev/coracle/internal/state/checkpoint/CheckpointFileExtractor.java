package dev.coracle.internal.state.checkpoint;

import dev.coracle.node.Disk;
import dev.coracle.node.DiskFile;
import java.io.EOFException;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * An output stream that splits the concatenated contents of a checkpoint into its individual files, and verifies each
 * file's checksum. The files' directories must already exist. The files are not synced to disk.
 */
final class CheckpointFileExtractor extends OutputStream {
    private final DirectoryTree target;
    private final List<CheckpointFileList.File> files;
    private final CRC32C checksum = new CRC32C();

    /** The number of files that have been extracted completely. */
    private int done;

    /** The file that is currently being written, or null if it has not been created yet. */
    private @Nullable DiskFile open;

    private long position;

    CheckpointFileExtractor(DirectoryTree target, CheckpointFileList list) {
        this.target = target;
        files = list.files();
    }

    @Override
    public void write(int value) throws IOException {
        write(new byte[] {(byte) value}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
        for (int taken = 0; taken < length; ) {
            if (done == files.size()) {
                throw new IOException("the snapshot has more bytes than its list of files");
            }
            taken += append(bytes, offset + taken, length - taken);
        }
    }

    /** Writes as many of the given bytes as belong to the current file, and returns the number of bytes written. */
    private int append(byte[] bytes, int offset, int length) throws IOException {
        CheckpointFileList.File file = files.get(done);
        if (open == null) {
            open = target.disk().open(target.path(file.name()), Disk.Mode.CREATE_NEW);
        }
        int count = (int) Math.min(length, file.size() - position);
        open.write(ByteBuffer.wrap(bytes, offset, count), position);
        checksum.update(bytes, offset, count);
        position += count;
        if (position == file.size()) {
            close();
            if ((int) checksum.getValue() != file.checksum()) {
                throw new IOException("the snapshot's file " + file.name() + " " + Checkpoint.WRONG_CHECKSUM);
            }
            done++;
            position = 0;
            checksum.reset();
        }
        return count;
    }

    int completeFiles() {
        return done;
    }

    /** Returns the number of bytes written so far to the current, incomplete file. */
    long partialBytes() {
        return position;
    }

    /** Creates any remaining empty files at the end of the stream. Throws if a non-empty file is incomplete. */
    void finish() throws IOException {
        while (done < files.size()) {
            if (files.get(done).size() > 0) {
                throw new EOFException(
                        "the snapshot ends within its file " + files.get(done).name());
            }
            append(new byte[0], 0, 0);
        }
    }

    @Override
    public void close() throws IOException {
        DiskFile last = open;
        open = null;
        if (last != null) {
            last.close();
        }
    }
}
