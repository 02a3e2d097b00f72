package dev.coracle.wal.shared;

import dev.coracle.node.DiskFile;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryType;
import dev.coracle.raft.HardState;
import dev.coracle.raft.SnapshotMetadata;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.zip.Checksum;
import org.jspecify.annotations.Nullable;

/** Encodes the fields that all formats of this package share, into a buffer that grows. Numbers are big-endian. */
final class FieldWriter {
    /** The size of an entry without its data and context. */
    static final int ENTRY_HEAD_BYTES = 25;

    static final int STATE_BYTES = 24;

    /** The entry types. An entry stores the position of its type in this list, so the order must not change. */
    static final List<EntryType> TYPES = List.of(EntryType.NORMAL, EntryType.CONF_CHANGE, EntryType.CONF_CHANGE_V2);

    private static final int INITIAL_BYTES = 256;

    /** A buffer that has grown beyond this size is not reused. */
    private static final int KEPT_BYTES = 2 << 20;

    private ByteBuffer buffer;

    FieldWriter() {
        this(INITIAL_BYTES);
    }

    FieldWriter(int expectedBytes) {
        buffer = ByteBuffer.allocate(expectedBytes);
    }

    static int sizeOf(Entry entry) {
        byte[] context = entry.context();
        return ENTRY_HEAD_BYTES + entry.payloadSize() + (context == null ? 0 : context.length);
    }

    int size() {
        return buffer.position();
    }

    FieldWriter int8(int value) {
        reserve(1).put((byte) value);
        return this;
    }

    FieldWriter int32(int value) {
        reserve(Integer.BYTES).putInt(value);
        return this;
    }

    FieldWriter int64(long value) {
        reserve(Long.BYTES).putLong(value);
        return this;
    }

    FieldWriter raw(byte[] bytes) {
        reserve(bytes.length).put(bytes);
        return this;
    }

    FieldWriter entry(Entry entry) {
        int64(entry.term()).int64(entry.index()).int8(TYPES.indexOf(entry.type()));
        return bytes(entry.data()).bytes(entry.context());
    }

    /**
     * Writes an entry, preceded by its length and a checksum. The entry's bytes are added to {@code checksum} without
     * resetting it, so the stored value also covers anything that was added earlier.
     */
    FieldWriter checkedEntry(Entry entry, Checksum checksum) {
        int length = sizeOf(entry);
        int start = int32(length).int32(0).size();
        entry(entry);
        checksum.update(buffer.array(), start, length);
        buffer.putInt(start - Integer.BYTES, (int) checksum.getValue());
        return this;
    }

    FieldWriter state(HardState state) {
        return int64(state.term()).int64(state.vote()).int64(state.commit());
    }

    FieldWriter snapshot(SnapshotMetadata snapshot) {
        ConfState members = snapshot.confState();
        int64(snapshot.index()).int64(snapshot.term());
        ids(members.voters())
                .ids(members.learners())
                .ids(members.votersOutgoing())
                .ids(members.learnersNext());
        return int8(members.autoLeave() ? 1 : 0);
    }

    /** Returns what was written, and empties the buffer. */
    byte[] take() {
        byte[] bytes = new byte[size()];
        buffer.flip().get(bytes);
        buffer = buffer.capacity() > KEPT_BYTES ? ByteBuffer.allocate(INITIAL_BYTES) : buffer.clear();
        return bytes;
    }

    /** Writes the buffer to a file without copying it, and empties it. */
    void moveTo(DiskFile file, long position) throws IOException {
        file.write(buffer.flip(), position);
        buffer.clear();
    }

    private FieldWriter bytes(byte @Nullable [] bytes) {
        return bytes == null ? int32(-1) : int32(bytes.length).raw(bytes);
    }

    private FieldWriter ids(List<Long> ids) {
        int32(ids.size());
        for (long id : ids) {
            int64(id);
        }
        return this;
    }

    private ByteBuffer reserve(int bytes) {
        if (buffer.remaining() < bytes) {
            buffer = ByteBuffer.allocate(Math.max(size() + bytes, 2 * buffer.capacity()))
                    .put(buffer.flip());
        }
        return buffer;
    }
}
