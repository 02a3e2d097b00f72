package dev.coracle.internal.hosts.client;

import dev.coracle.codec.internal.EtcdCodec;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.hosts.backup.RestoreStep;
import dev.coracle.internal.hosts.catalogue.GroupRestorePlan;
import dev.coracle.internal.management.backup.GroupBackupFormat;
import dev.coracle.internal.management.backup.RestoredLogSummary;
import dev.coracle.internal.state.machine.SnapshotHeader;
import dev.coracle.raft.Entry;
import dev.coracle.raft.SnapshotMetadata;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;

/** Uploads the snapshot and log of one restored group to its host, in chunks. Blocks the calling thread. */
final class RestoreLogUploader implements RestoredLogSummary.Snapshots, GroupBackupFormat.EntrySink {
    private static final int PIECE_BYTES = 256 << 10;

    /**
     * The connection over which the upload is sent. Its {@code send} method blocks until the host has confirmed the
     * request.
     */
    interface Line {
        void send(RestoreStep.Call request) throws IOException;
    }

    private final GroupRestorePlan restorePlan;
    private final Line line;
    private final ByteArrayOutputStream entries = new ByteArrayOutputStream();
    private int pieces;

    RestoreLogUploader(GroupRestorePlan restorePlan, Line line) {
        this.restorePlan = restorePlan;
        this.line = line;
    }

    @Override
    public void write(SnapshotMetadata metadata, SnapshotHeader head, InputStream rest) throws IOException {
        send(
                RestoreStep.BEGIN_SNAPSHOT,
                new ByteWriter()
                        .int64(metadata.index())
                        .int64(metadata.term())
                        .int64(restorePlan.memberId())
                        .toByteArray());
        ByteArrayOutputStream start = new ByteArrayOutputStream();
        head.write(start);
        InputStream data = new SequenceInputStream(new ByteArrayInputStream(start.toByteArray()), rest);
        for (byte[] piece = data.readNBytes(PIECE_BYTES); piece.length > 0; piece = data.readNBytes(PIECE_BYTES)) {
            send(RestoreStep.SNAPSHOT_DATA, piece);
        }
        send(RestoreStep.END_SNAPSHOT, new byte[0]);
    }

    @Override
    public void accept(Entry entry) throws IOException {
        byte[] encoded = new ByteWriter()
                .bytes(EtcdCodec.INSTANCE.entries().encode(entry))
                .toByteArray();
        if (entries.size() + encoded.length > PIECE_BYTES) {
            flush();
        }
        entries.writeBytes(encoded);
    }

    private void flush() throws IOException {
        send(RestoreStep.ENTRIES, entries.toByteArray());
        entries.reset();
    }

    void end() throws IOException {
        flush();
        send(RestoreStep.END_LOG, new byte[0]);
    }

    private void send(RestoreStep step, byte[] data) throws IOException {
        line.send(step.to(
                restorePlan.host(),
                new ByteWriter().int64(restorePlan.seed().key()).int32(pieces++).rest(data)));
    }
}
