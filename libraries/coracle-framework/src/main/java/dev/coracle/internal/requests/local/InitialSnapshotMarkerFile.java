package dev.coracle.internal.requests.local;

import dev.coracle.internal.foundation.base.FrameworkLogging;
import dev.coracle.internal.foundation.bytes.Checksums;
import dev.coracle.node.Disk;
import dev.coracle.node.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A file that a founder creates at its first start, to record that it takes a snapshot before its first command.
 * If a crash prevents that snapshot, the file shows that the commands in the log have not been applied yet. Older
 * versions neither create nor read it.
 *
 * <p>The file is empty until it gets a copy of a small initial state. That copy resets the state machine of a member
 * that has no snapshot, but still has its whole log. The copy consists of a version byte, the
 * state, and a CRC-32C of both. The version byte alone records that the member could make no copy, and has therefore
 * applied no command without a snapshot. Release 10 ignores that byte.
 */
public record InitialSnapshotMarkerFile(Disk disk, Path directory) {
    private static final Logger LOG = LoggerFactory.getLogger(FrameworkLogging.NAME);
    private static final String NAME = "initial-snapshot";

    private static final byte VERSION = 1;

    /** A limit for reading a corrupt file, far above the size of any copy. */
    private static final int MAX_BYTES = 16 << 20;

    public boolean exists() {
        try {
            return disk.exists(directory.resolve(NAME));
        } catch (IOException e) {
            // Opening the snapshots reports an unreadable directory.
            return false;
        }
    }

    /** Creates the file durably. A failure is only logged, because a failed snapshot does not fail a start either. */
    public void create() {
        try {
            disk.createDurably(directory);
            disk.open(directory.resolve(NAME), Disk.Mode.CREATE_OR_TRUNCATE).close();
            disk.syncDirectory(directory);
        } catch (IOException e) {
            warn(e);
        }
    }

    /** Stores the copy durably, because a crash may interrupt the trial restore that follows. Returns false if that fails. */
    public boolean writeState(byte[] state) {
        ByteBuffer bytes = ByteBuffer.allocate(1 + state.length + Integer.BYTES)
                .put(VERSION)
                .put(state);
        bytes.putInt(Checksums.of(bytes, 0, bytes.position()));
        return write(bytes.flip());
    }

    /** Discards any copy, and records that the member still has its initial state. */
    public void markUnchanged() {
        var unused = write(ByteBuffer.wrap(new byte[] {VERSION}));
    }

    public boolean isMarkedUnchanged() {
        try (DiskFile file = disk.open(directory.resolve(NAME), Disk.Mode.READ)) {
            return file.size() == 1;
        } catch (IOException e) {
            return false;
        }
    }

    private boolean write(ByteBuffer bytes) {
        try (DiskFile file = disk.open(directory.resolve(NAME), Disk.Mode.CREATE_OR_TRUNCATE)) {
            file.write(bytes, 0);
            file.sync();
            return true;
        } catch (IOException e) {
            warn(e);
            return false;
        }
    }

    /** Returns the copy of the initial state, or null if the file has no intact one. */
    public byte @Nullable [] readState() throws IOException {
        if (!exists()) {
            return null;
        }
        try (DiskFile file = disk.open(directory.resolve(NAME), Disk.Mode.READ)) {
            ByteBuffer bytes = ByteBuffer.allocate((int) Math.min(file.size(), MAX_BYTES));
            file.read(bytes, 0);
            int end = bytes.capacity() - Integer.BYTES;
            return end > 0 && bytes.get(0) == VERSION && bytes.getInt(end) == Checksums.of(bytes, 0, end)
                    ? Arrays.copyOfRange(bytes.array(), 1, end)
                    : null;
        }
    }

    private void warn(IOException e) {
        LOG.warn("cannot create {} ({}): check the disk and its permissions", directory.resolve(NAME), e.toString());
    }
}
