package dev.coracle.wal.internal;

import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryType;
import org.jspecify.annotations.Nullable;

/**
 * Encodes the fields that precede an entry's data. Like etcd's gogo/protobuf code, it also writes fields that are zero.
 * Consecutive entries have nearly identical headers, so most of the encoding is cached.
 */
final class EntryHeaderWriter {
    /** The maximum size of a header that can be written as two 64-bit words. */
    static final int TWO_WORDS = 2 * Long.BYTES;

    /**
     * The fixed part of an entry header's size: one tag byte each for the type, term and index, plus one byte for the
     * type's value.
     */
    private static final int TAGS_AND_TYPE = 4;

    /**
     * The maximum size of a term's varint, in bytes, for which the header still fits into two 64-bit words.
     * {@code SHORT_INDEX} is the corresponding maximum for the index.
     */
    private static final int SHORT_TERM = 3;

    private static final int SHORT_INDEX = 5;

    private long term = -1;
    private EntryType type = EntryType.NORMAL;

    /**
     * The cached first bytes of an encoded entry header, packed into a {@code long}. They hold everything before the
     * index's value, and so change only with {@code term} or {@code type}.
     */
    private long firstWord;

    private int firstBytes;

    private long index = -1;
    private long indexWord;
    private int indexBytes;

    /**
     * Writes the header of an entry whose data is shorter than {@link Varints#SHORT}, and returns the end offset. It
     * may overwrite up to {@link #TWO_WORDS} bytes, even if the header is shorter.
     */
    int put(byte[] target, int at, Entry entry) {
        byte @Nullable [] data = entry.data();
        if (entry.term() != term || entry.type() != type) {
            takeTerm(entry);
        }
        takeIndex(entry.index());
        if (data == null || firstBytes > TAGS_AND_TYPE + SHORT_TERM || indexBytes > SHORT_INDEX) {
            return putLong(target, at, entry);
        }
        // Write the header as two 64-bit words. The checksum code later reads it in 64-bit words too. Reading a word
        // that was just written as single bytes would stall the CPU (a store-forwarding stall).
        long rest = indexWord
                | (EntryHeaderParser.DATA_TAG | Varints.shortWord(data.length) << 8) << (Byte.SIZE * indexBytes);
        SegmentReader.LONGS.set(target, at, firstWord | rest << (Byte.SIZE * firstBytes));
        SegmentReader.LONGS.set(target, at + Long.BYTES, rest >>> (Byte.SIZE * (Long.BYTES - firstBytes)));
        return at + firstBytes + indexBytes + 1 + Varints.shortSize(data.length);
    }

    @SuppressWarnings("EnumOrdinal") // An entry type is encoded as its ordinal.
    private void takeTerm(Entry entry) {
        term = entry.term();
        type = entry.type();
        int termBytes = Varints.size(term);
        firstBytes = TAGS_AND_TYPE + termBytes;
        firstWord = EntryHeaderParser.TYPE_TAG
                | type.ordinal() << 8
                | EntryHeaderParser.TERM_TAG << 16
                | Varints.word(term, termBytes) << 24
                | (long) EntryHeaderParser.INDEX_TAG << (Byte.SIZE * (firstBytes - 1));
    }

    private void takeIndex(long next) {
        if (next == index + 1 && (next & 0x7f) != 0) {
            // Only the lowest seven bits of the index have changed, so increment its cached varint encoding in place.
            indexWord++;
        } else {
            indexBytes = Varints.size(next);
            indexWord = Varints.word(next, indexBytes);
        }
        index = next;
    }

    /** Writes the header of any entry byte by byte, and returns the end offset. */
    @SuppressWarnings("EnumOrdinal") // An entry type is encoded as its ordinal.
    static int putLong(byte[] target, int offset, Entry entry) {
        byte @Nullable [] data = entry.data();
        int at = offset;
        target[at++] = EntryHeaderParser.TYPE_TAG;
        target[at++] = (byte) entry.type().ordinal();
        target[at++] = EntryHeaderParser.TERM_TAG;
        at = Varints.put(target, at, entry.term());
        target[at++] = EntryHeaderParser.INDEX_TAG;
        at = Varints.put(target, at, entry.index());
        if (data != null) {
            target[at++] = EntryHeaderParser.DATA_TAG;
            at = Varints.put(target, at, data.length);
        }
        return at;
    }
}
