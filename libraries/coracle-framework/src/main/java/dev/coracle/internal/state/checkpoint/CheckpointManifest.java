package dev.coracle.internal.state.checkpoint;

import dev.coracle.internal.state.machine.ChunkedSnapshotSection;
import dev.coracle.internal.state.machine.SnapshotHeader;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Incrementally parses a snapshot's manifest, which is the part of a snapshot stream that precedes a checkpoint's
 * files. The manifest consists of the snapshot header, an optional section with pending effects, and the {@link
 * CheckpointFileList}. The effects section is skipped rather than buffered, because it may be large.
 *
 * <p>Input may arrive in chunks of any size. If the snapshot is not a checkpoint, parsing stops after the header's
 * version number.
 */
final class CheckpointManifest {
    private static final int SECTIONS = SnapshotHeader.SECTIONS + 1;
    private static final int READ_BYTES = 8 << 10;

    private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();

    /** The size that the buffer must reach before the next field of the manifest can be parsed. */
    private int fieldEnd = SnapshotHeader.PREFIX_BYTES;

    /** The number of fields that have been parsed. */
    private int fields;

    private @Nullable CheckpointFileList files;

    /**
     * The offset of the section with pending effects, which directly follows the snapshot header, or -1 if the snapshot
     * has no such section.
     */
    private int effectsAt = -1;

    private final ChunkedSnapshotSection.Scanner effects = new ChunkedSnapshotSection.Scanner();
    private long effectBytes;

    static CheckpointManifest read(InputStream snapshot) throws IOException {
        CheckpointManifest manifest = new CheckpointManifest();
        while (!manifest.isComplete()) {
            byte[] piece = snapshot.readNBytes(Math.min(manifest.missing(), READ_BYTES));
            if (piece.length == 0) {
                manifest.requireValidEnd();
                break;
            }
            manifest.add(piece, 0, piece.length);
        }
        return manifest;
    }

    boolean isComplete() {
        return missing() == 0;
    }

    private int missing() {
        if (isAtEffects()) {
            return effects.missing();
        }
        return (effectsAt > bytes.size() ? effectsAt : fieldEnd) - bytes.size();
    }

    private boolean isAtEffects() {
        return bytes.size() == effectsAt && effects.missing() > 0;
    }

    /** Throws if the stream has ended in the middle of the manifest. */
    void requireValidEnd() throws EOFException {
        if (fields > 0 && !isComplete()) {
            throw new EOFException("the snapshot ends before its list of files does");
        }
    }

    /** Consumes as many of the given bytes as belong to the manifest, and returns the number of bytes consumed. */
    int add(byte[] source, int offset, int length) throws IOException {
        int taken = 0;
        while (taken < length && !isComplete()) {
            int count = Math.min(length - taken, missing());
            if (isAtEffects()) {
                effects.take(source, offset + taken, count);
                effectBytes += count;
            } else {
                bytes.write(source, offset + taken, count);
            }
            taken += count;
            while (isComplete() && maybeContinue()) {
                fields++;
            }
        }
        return taken;
    }

    /** Parses the field that has just been completed, and returns whether another field follows. */
    private boolean maybeContinue() throws IOException {
        byte[] all = bytes();
        if (fields == 0) {
            boolean checkpoint = SnapshotHeader.isOfCheckpoint(all);
            fieldEnd += checkpoint ? Integer.BYTES : 0;
            return checkpoint;
        }
        if (fields <= SECTIONS) {
            int length = ByteBuffer.wrap(all).getInt(all.length - Integer.BYTES);
            SnapshotHeader.requireSectionSize("section " + fields, length);
            if (fields == SnapshotHeader.SECTIONS && SnapshotHeader.hasEffects(all)) {
                effectsAt = fieldEnd + length;
            }
            fieldEnd += length + (fields < SECTIONS ? Integer.BYTES : 0);
            return true;
        }
        InputStream in = new ByteArrayInputStream(all);
        SnapshotHeader.read(in);
        files = CheckpointFileList.read(in);
        return false;
    }

    boolean hasEffects() {
        return effectsAt >= 0;
    }

    /** Returns the bytes of the snapshot's header and file list, without the section of pending effects. */
    byte[] bytes() {
        return bytes.toByteArray();
    }

    long size() {
        return bytes.size() + effectBytes;
    }

    /** Returns the list of files, or null if the snapshot is not a checkpoint or the manifest is still incomplete. */
    @Nullable
    CheckpointFileList files() {
        return files;
    }
}
