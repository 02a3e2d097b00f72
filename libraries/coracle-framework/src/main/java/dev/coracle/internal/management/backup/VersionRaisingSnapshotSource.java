package dev.coracle.internal.management.backup;

import dev.coracle.internal.foundation.settings.CompatibilityVersion;
import dev.coracle.internal.state.machine.SnapshotHeader;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.StorageException;
import dev.coracle.raft.SnapshotMetadata;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;

/**
 * Wraps a hosted group's snapshot, and raises the compatibility version in its header to the version that the cluster
 * of hosts requires. The snapshot takes its version from the group's own log, which may lag behind the cluster's
 * requirement.
 */
public final class VersionRaisingSnapshotSource implements SnapshotStore.Source {
    private final SnapshotStore.Source source;
    private final byte[] prefix;
    private final long replacedBytes;

    private VersionRaisingSnapshotSource(SnapshotStore.Source source, CompatibilityVersion required)
            throws IOException {
        this.source = source;
        // Rewrite only the start of the snapshot, up to and including the member table. The client sessions that follow
        // are streamed unchanged, so they need not be held in memory.
        InputStream data = source.data();
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        replacedBytes = SnapshotHeader.copyRequiring(data, required, out);
        prefix = out.toByteArray();
    }

    /**
     * Returns a view of the given snapshot whose header has at least the compatibility version {@code required}. The
     * result takes ownership of {@code source}.
     *
     * @param recorded the compatibility version in the group's own log; if it is at least {@code required},
     *     {@code source} is returned unchanged
     */
    public static SnapshotStore.Source of(
            SnapshotStore.Source source, CompatibilityVersion required, CompatibilityVersion recorded)
            throws StorageException {
        if (recorded.covers(required)) {
            return source;
        }
        try {
            return new VersionRaisingSnapshotSource(source, required);
        } catch (IOException e) {
            try {
                source.close();
            } catch (IOException closing) {
                e.addSuppressed(closing);
            }
            throw new StorageException("the snapshot at " + source.metadata().index() + " cannot be read: " + e, e);
        }
    }

    /**
     * Returns the original snapshot, whose compatibility version {@link #of} has not raised. A backup needs the
     * original if it also contains the log entries after the snapshot. Those entries must be applied under the version
     * that was in force when they were written.
     */
    public static BackupSource.Opened original(BackupSource.Opened opened) {
        return opened.source() instanceof VersionRaisingSnapshotSource raised
                ? new BackupSource.Opened(opened.head().withDataBytes(raised.source.size()), raised.source)
                : opened;
    }

    @Override
    public SnapshotMetadata metadata() {
        return source.metadata();
    }

    @Override
    public long size() {
        return source.size() - replacedBytes + prefix.length;
    }

    @Override
    public InputStream data() {
        InputStream data = source.data();
        InputStream rest = new InputStream() {
            private boolean skipped;

            @Override
            public int read() throws IOException {
                return behindPrefix().read();
            }

            @Override
            public int read(byte[] target, int offset, int length) throws IOException {
                return behindPrefix().read(target, offset, length);
            }

            private InputStream behindPrefix() throws IOException {
                if (!skipped) {
                    skipped = true;
                    data.skipNBytes(replacedBytes);
                }
                return data;
            }
        };
        return new SequenceInputStream(new ByteArrayInputStream(prefix), rest);
    }

    @Override
    public void close() throws IOException {
        source.close();
    }
}
