package dev.coracle.internal.checkpoint;

import dev.coracle.internal.state.Pieces;
import dev.coracle.internal.state.SnapshotHead;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * What precedes the files in a snapshot's stream: the head and the {@link FileList}. It is collected from pieces of any size.
 * For another kind of snapshot it ends after the head's version. The effects between the two are only counted, since they may be large.
 */
final class Manifest {
    private static final int SECTIONS = SnapshotHead.SECTIONS + 1;
    private static final int READ_BYTES = 8 << 10;

    private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();

    /** The size at which the next field is complete: the version, a section's length, or the last section. */
    private int fieldEnd = SnapshotHead.PREFIX_BYTES;

    /** How many fields are complete. */
    private int fields;

    private @Nullable FileList files;

    /** The size of the head if effects follow it; otherwise -1. */
    private int effectsAt = -1;

    private final Pieces.Scanner effects = new Pieces.Scanner();
    private long effectBytes;

    static Manifest read(InputStream snapshot) throws IOException {
        Manifest manifest = new Manifest();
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

    /** Throws if a stream must not end here. */
    void requireValidEnd() throws EOFException {
        if (fields > 0 && !isComplete()) {
            throw new EOFException("the snapshot ends before its list of files does");
        }
    }

    /** Takes the bytes that belong to the manifest, and returns how many these are. */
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

    /** Reads the field that has just ended, and returns whether another one follows. */
    private boolean maybeContinue() throws IOException {
        byte[] all = bytes();
        if (fields == 0) {
            boolean checkpoint = SnapshotHead.isOfCheckpoint(all);
            fieldEnd += checkpoint ? Integer.BYTES : 0;
            return checkpoint;
        }
        if (fields <= SECTIONS) {
            int length = ByteBuffer.wrap(all).getInt(all.length - Integer.BYTES);
            SnapshotHead.requireSectionSize("section " + fields, length);
            if (fields == SnapshotHead.SECTIONS && SnapshotHead.hasEffects(all)) {
                effectsAt = fieldEnd + length;
            }
            fieldEnd += length + (fields < SECTIONS ? Integer.BYTES : 0);
            return true;
        }
        InputStream in = new ByteArrayInputStream(all);
        SnapshotHead.read(in);
        files = FileList.read(in);
        return false;
    }

    boolean hasEffects() {
        return effectsAt >= 0;
    }

    /** The manifest without its effects. */
    byte[] bytes() {
        return bytes.toByteArray();
    }

    long size() {
        return bytes.size() + effectBytes;
    }

    /** The list; null for another kind of snapshot, or until the manifest is complete. */
    @Nullable
    FileList files() {
        return files;
    }
}
