package dev.coracle.wal.internal;

import dev.coracle.codec.CodecException;
import dev.coracle.codec.internal.EtcdCodec;
import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryType;

/**
 * A reusable parser for the type, term and index of an encoded log entry, which avoids copying the entry's data. If the
 * fields are not in the usual order, it falls back to the general decoder.
 */
public final class EntryHeaderParser {
    static final int TYPE_TAG = 1 << 3;
    static final int TERM_TAG = 2 << 3;
    static final int INDEX_TAG = 3 << 3;
    static final int DATA_TAG = 4 << 3 | 2;
    static final int CONTEXT_TAG = 6 << 3 | 2;

    private static final EntryType[] TYPES = EntryType.values();

    /**
     * The bit position of the last varint byte that this parser accepts. A further byte would reach the sign bit of a
     * {@code long}.
     */
    private static final int LAST_SHIFT = 56;

    private EntryType type = EntryType.NORMAL;
    private long term;
    private long index;
    private boolean hasPayload;

    private byte[] bytes = {};
    private int at;
    private int end;

    /**
     * Parses the header of the entry in the given range of bytes.
     *
     * @throws CodecException if the bytes are not a valid entry
     */
    public void read(byte[] source, int from, int to) throws CodecException {
        bytes = source;
        at = from;
        end = to;
        if (!readUsual()) {
            Entry entry = EtcdCodec.INSTANCE.entries().decode(source, from, to - from);
            type = entry.type();
            term = entry.term();
            index = entry.index();
            hasPayload = !entry.isEmpty();
        }
    }

    public EntryType type() {
        return type;
    }

    public long term() {
        return term;
    }

    public long index() {
        return index;
    }

    /** Returns true if the entry has at least one byte of data. */
    public boolean hasPayload() {
        return hasPayload;
    }

    private boolean readUsual() {
        long number = field(TYPE_TAG);
        if (number < 0 || number >= TYPES.length) {
            return false;
        }
        type = TYPES[(int) number];
        term = field(TERM_TAG);
        index = field(INDEX_TAG);
        if (term < 0 || index < 0) {
            return false;
        }
        hasPayload = false;
        if (at < end && bytes[at] == DATA_TAG) {
            long length = field(DATA_TAG);
            hasPayload = length > 0;
            if (!skip(length)) {
                return false;
            }
        }
        return at == end || (skip(field(CONTEXT_TAG)) && at == end);
    }

    private boolean skip(long length) {
        if (length < 0 || length > end - at) {
            return false;
        }
        at += (int) length;
        return true;
    }

    /**
     * Reads the varint that follows the given tag, which is the field's value or length. Returns -1 if the next field
     * has another tag, or if the varint exceeds 63 bits.
     */
    private long field(int tag) {
        if (end - at < 2 || bytes[at] != tag) {
            return -1;
        }
        byte first = bytes[at + 1];
        at += 2;
        return first >= 0 ? first : rest(first);
    }

    private long rest(byte first) {
        long value = first & 0x7f;
        for (int shift = 7; shift <= LAST_SHIFT && at < end; shift += 7) {
            byte bits = bytes[at++];
            value |= (long) (bits & 0x7f) << shift;
            if (bits >= 0) {
                return value;
            }
        }
        return -1;
    }
}
