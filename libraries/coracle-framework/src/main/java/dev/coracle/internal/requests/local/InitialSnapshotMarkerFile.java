package dev.coracle.internal.requests.local;

import dev.coracle.internal.foundation.base.FrameworkLogging;
import dev.coracle.internal.foundation.base.TemporaryStorageException;
import dev.coracle.internal.foundation.bytes.Checksums;
import dev.coracle.node.Disk;
import dev.coracle.node.DiskFile;
import dev.coracle.node.StorageException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A file that a founder creates at its first start, to record that it takes a snapshot before its first command.
 * If a crash prevents that snapshot, the file shows that the commands in the log have not been applied yet.
 *
 * <p>The file starts as a version byte, which records that a start without a snapshot finds the initial state. Release
 * 10 creates an empty file instead, and ignores that byte. A small initial state is then appended, with a CRC-32C of
 * the version and the state. That copy resets the state machine of a member that has no snapshot, but still has its
 * whole log.
 */
public record InitialSnapshotMarkerFile(Disk disk, Path directory) {
    private static final Logger LOG = LoggerFactory.getLogger(FrameworkLogging.NAME);
    private static final String NAME = "initial-snapshot";

    private static final byte VERSION = 1;

    /** A limit for reading a corrupt file, far above the size of any copy. */
    private static final int MAX_BYTES = 16 << 20;

    public boolean exists() throws StorageException {
        try {
            return disk.exists(path());
        } catch (IOException e) {
            throw unreadable(e);
        }
    }

    /** Creates the file durably, with only its version byte. */
    public void create() throws StorageException {
        try {
            disk.createDurably(directory);
            write(ByteBuffer.wrap(new byte[] {VERSION}));
            disk.syncDirectory(directory);
        } catch (IOException e) {
            throw new TemporaryStorageException(describeWriteFailure(e), e);
        }
    }

    /** Stores the copy durably, because a crash may interrupt the trial restore. Returns false if that fails. */
    public boolean writeState(byte[] state) {
        ByteBuffer bytes = ByteBuffer.allocate(1 + state.length + Integer.BYTES)
                .put(VERSION)
                .put(state);
        bytes.putInt(Checksums.of(bytes, 0, bytes.position()));
        return tryToWrite(bytes.flip());
    }

    /** Discards any copy, and records that the member still has its initial state. */
    public void markUnchanged() {
        var unused = tryToWrite(ByteBuffer.wrap(new byte[] {VERSION}));
    }

    /** Returns whether the file has its version byte, but no intact copy. */
    public boolean isMarkedUnchanged() throws StorageException {
        byte[] content = read();
        return content.length > 0 && stateIn(content) == null;
    }

    /** Returns the copy of the initial state, or null if the file has no intact one. */
    public byte @Nullable [] readState() throws StorageException {
        return stateIn(read());
    }

    private static byte @Nullable [] stateIn(byte[] content) {
        ByteBuffer bytes = ByteBuffer.wrap(content);
        int end = content.length - Integer.BYTES;
        return end > 0 && bytes.get(0) == VERSION && bytes.getInt(end) == Checksums.of(bytes, 0, end)
                ? Arrays.copyOfRange(content, 1, end)
                : null;
    }

    private byte[] read() throws StorageException {
        try (DiskFile file = disk.open(path(), Disk.Mode.READ)) {
            byte[] content = new byte[(int) Math.min(file.size(), MAX_BYTES)];
            file.read(ByteBuffer.wrap(content), 0);
            return content;
        } catch (NoSuchFileException e) {
            return new byte[0];
        } catch (IOException e) {
            throw unreadable(e);
        }
    }

    private boolean tryToWrite(ByteBuffer bytes) {
        try {
            write(bytes);
            return true;
        } catch (IOException e) {
            LOG.warn("{}", describeWriteFailure(e));
            return false;
        }
    }

    /** Overwrites the file in place, so that a failure or a crash cannot lose the version byte. */
    private void write(ByteBuffer bytes) throws IOException {
        try (DiskFile file = disk.open(path(), disk.exists(path()) ? Disk.Mode.WRITE : Disk.Mode.CREATE_NEW)) {
            if (file.size() > bytes.remaining()) {
                file.truncate(bytes.remaining());
            }
            file.write(bytes, 0);
            file.sync();
        }
    }

    private Path path() {
        return directory.resolve(NAME);
    }

    private StorageException unreadable(IOException e) {
        return new StorageException("cannot read " + path() + " (" + e + "): check the disk and its permissions", e);
    }

    private String describeWriteFailure(IOException e) {
        return "cannot write " + path() + " (" + e + "): check the disk's free space and permissions";
    }
}
