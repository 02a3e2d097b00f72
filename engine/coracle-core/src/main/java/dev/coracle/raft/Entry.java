package dev.coracle.raft;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * An immutable entry of the replicated log (§5.3). Its byte arrays are not copied, and must not be modified.
 *
 * <p>The data and the context may each be {@code null} or empty, and that difference is preserved on disk and on the
 * wire. The context is extra data from the proposer. The raft-rs library has this field, but etcd does not.
 */
public final class Entry {
    private final long term;
    private final long index;

    /**
     * The entry's type and its context (extra bytes from the proposer), combined to save memory. For a normal entry
     * with a context, this field is the context's {@code byte[]} itself. For any other entry, it is a {@link Kind}.
     */
    private final Object kind;

    private final byte @Nullable [] data;

    /** The cached encoded size, because a server adds up the sizes of the same entries repeatedly. */
    private final int encodedSize;

    /**
     * An entry's type and context, combined so that {@link Entry} needs only one field for both. Entries that have the
     * same type and no context share one instance.
     */
    private static final class Kind {
        private static final Kind REPLACING_REFUSED_CHANGE = new Kind(EntryType.NORMAL, null);

        private static final Kind[] WITHOUT_CONTEXT = new Kind[EntryType.values().length];

        static {
            for (EntryType type : EntryType.values()) {
                WITHOUT_CONTEXT[type.ordinal()] = new Kind(type, null);
            }
        }

        private final EntryType type;
        private final byte @Nullable [] context;

        private Kind(EntryType type, byte @Nullable [] context) {
            this.type = type;
            this.context = context;
        }

        static Object of(EntryType type, byte @Nullable [] context) {
            if (context == null) {
                return WITHOUT_CONTEXT[type.ordinal()];
            }
            return type == EntryType.NORMAL ? context : new Kind(type, context);
        }
    }

    /** Creates an entry with data and a context. The arrays are not copied, and must not be modified afterward. */
    public Entry(long term, long index, EntryType type, byte @Nullable [] data, byte @Nullable [] context) {
        this(term, index, Kind.of(type, context), data);
    }

    private Entry(long term, long index, Object kind, byte @Nullable [] data) {
        this.term = term;
        this.index = index;
        this.kind = kind;
        this.data = data;
        this.encodedSize = computeSize(term, index, type(), data, context());
    }

    /** Creates an entry without a context. The data is not copied, and must not be modified afterward. */
    public Entry(long term, long index, EntryType type, byte @Nullable [] data) {
        this(term, index, type, data, null);
    }

    /**
     * Returns a normal entry without a term or index, to be proposed. The data is not copied, and must not be modified
     * afterward.
     */
    public static Entry normal(byte @Nullable [] data) {
        return new Entry(0, 0, EntryType.NORMAL, data);
    }

    /** Returns the empty entry that a leader appends in place of a refused configuration change. */
    static Entry replacingRefusedChange() {
        return new Entry(0, 0, Kind.REPLACING_REFUSED_CHANGE, null);
    }

    /** Returns an entry with the same content and the given term and index. */
    public Entry at(long newTerm, long newIndex) {
        return new Entry(newTerm, newIndex, kind, data);
    }

    /** Returns the term in which a leader created this entry. */
    public long term() {
        return term;
    }

    /** Returns this entry's position in the log, starting at 1. */
    public long index() {
        return index;
    }

    /** Returns this entry's type, which tells application data from a configuration change. */
    public EntryType type() {
        return kind instanceof Kind known ? known.type : EntryType.NORMAL;
    }

    /** Returns this entry's data, or null if it has none. The array is not a copy, and must not be modified. */
    public byte @Nullable [] data() {
        return data;
    }

    /**
     * Returns the extra bytes that the proposer attached to this entry, or null if there are none. The array is not a
     * copy, and must not be modified.
     */
    public byte @Nullable [] context() {
        return kind instanceof Kind known ? known.context : (byte[]) kind;
    }

    /** Returns this entry's term and index, which identify it. */
    public EntryId id() {
        return new EntryId(term, index);
    }

    /** Returns the length of this entry's data, which counts against the limits for uncommitted and in-flight bytes. */
    public int payloadSize() {
        return data == null ? 0 : data.length;
    }

    /** Returns true if this entry's data is absent or empty. */
    public boolean isEmpty() {
        return payloadSize() == 0;
    }

    /**
     * Returns the size of this entry's protobuf encoding in bytes. It includes the term and index, the type if this is
     * a configuration change, and any data and context. A particular file or wire format may differ slightly.
     */
    public int encodedSize() {
        return encodedSize;
    }

    /**
     * Returns the size that counts against the size limits of messages and {@link Ready} batches. This is the encoded
     * size, with one exception for compatibility with etcd: an empty entry that replaces a refused configuration change
     * counts as two bytes larger.
     */
    int limitedSize() {
        return kind == Kind.REPLACING_REFUSED_CHANGE ? encodedSize + 2 : encodedSize;
    }

    private static int computeSize(
            long term, long index, EntryType type, byte @Nullable [] data, byte @Nullable [] context) {
        int size = 2 + varintSize(term) + varintSize(index);
        if (type != EntryType.NORMAL) {
            size += 2;
        }
        if (data != null) {
            size += 1 + varintSize(data.length) + data.length;
        }
        if (context != null) {
            size += 1 + varintSize(context.length) + context.length;
        }
        return size;
    }

    private static int varintSize(long value) {
        return (Long.SIZE - Long.numberOfLeadingZeros(value | 1) + 6) / 7;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Entry that
                && term == that.term
                && index == that.index
                && type() == that.type()
                && Arrays.equals(data, that.data)
                && Arrays.equals(context(), that.context());
    }

    @Override
    public int hashCode() {
        return 31 * (31 * Long.hashCode(term) + Long.hashCode(index)) + Arrays.hashCode(data);
    }

    /** Returns this entry's term, index, type and data length, but never the data itself. */
    @Override
    public String toString() {
        return term + "/" + index + " " + type().etcdName() + " " + payloadSize() + " bytes";
    }
}
