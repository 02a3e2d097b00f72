package dev.coracle.internal.backup;

import dev.coracle.internal.settings.Version;
import dev.coracle.internal.state.SnapshotHead;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.StorageException;
import dev.coracle.raft.SnapshotMetadata;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;

/** A snapshot that also records a version which its group requires from outside: that of the group's hosts. */
public final class RequiringSource implements SnapshotStore.Source {
    private final SnapshotStore.Source source;
    private final byte[] prefix;
    private final long replacedBytes;

    private RequiringSource(SnapshotStore.Source source, Version required) throws IOException {
        this.source = source;
        // Only the member table changes, so the sessions behind it need not be held in memory.
        InputStream data = source.data();
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        replacedBytes = SnapshotHead.copyRequiring(data, required, out);
        prefix = out.toByteArray();
    }

    /**
     * Returns a snapshot that records {@code required}, and takes over {@code source}.
     *
     * @param recorded what the group's own entries require
     */
    public static SnapshotStore.Source of(SnapshotStore.Source source, Version required, Version recorded)
            throws StorageException {
        if (recorded.covers(required)) {
            return source;
        }
        try {
            return new RequiringSource(source, required);
        } catch (IOException e) {
            try {
                source.close();
            } catch (IOException closing) {
                e.addSuppressed(closing);
            }
            throw new StorageException("the snapshot at " + source.metadata().index() + " cannot be read: " + e, e);
        }
    }

    /** Undoes {@link #of}, for a snapshot that entries follow: those must be applied under the version that they had. */
    static BackupSource.Opened original(BackupSource.Opened opened) {
        return opened.source() instanceof RequiringSource raised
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
