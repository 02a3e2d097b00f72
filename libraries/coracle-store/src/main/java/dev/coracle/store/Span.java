package dev.coracle.store;

import com.google.protobuf.ByteString;
import dev.coracle.store.internal.model.LockAndMapKeyNaming;
import java.util.Comparator;
import java.util.Objects;

/**
 * A single key, or a range of keys in unsigned lexicographic byte order. It is represented like etcd's {@code key} and
 * {@code range_end}.
 *
 * @param key the first key, inclusive
 * @param end the end of the range, exclusive; or empty for a single key; or one zero byte for a range without an upper
 *     bound
 */
public record Span(ByteString key, ByteString end) {
    /** The comparator for the store's key order, which compares bytes lexicographically as unsigned values. */
    public static final Comparator<ByteString> ORDER = Span::compare;

    private static final ByteString UNBOUNDED = ByteString.copyFrom(new byte[1]);

    /**
     * The number of leading bytes that are compared one at a time. If two keys still match after that many bytes, the
     * rest is compared in bulk, which is faster for long keys although it allocates buffers.
     */
    private static final int SHORT_BYTES = 64;

    /** Creates a span. Neither argument may be null. */
    public Span {
        Objects.requireNonNull(key, "key");
        Objects.requireNonNull(end, "end");
    }

    /** Returns a span that contains only the given key. */
    public static Span of(ByteString key) {
        return new Span(key, ByteString.EMPTY);
    }

    /** Returns a span that contains only the given key, encoded as UTF-8. */
    public static Span of(String key) {
        return of(LockAndMapKeyNaming.utf8("key", key));
    }

    /** Returns the span of all keys that start with the given bytes. */
    public static Span prefix(ByteString prefix) {
        for (int i = prefix.size() - 1; i >= 0; i--) {
            if (prefix.byteAt(i) != (byte) 0xff) {
                byte[] end = prefix.substring(0, i + 1).toByteArray();
                end[i]++;
                return new Span(prefix, ByteString.copyFrom(end));
            }
        }
        return new Span(prefix.isEmpty() ? UNBOUNDED : prefix, UNBOUNDED);
    }

    /** Returns the span of all keys that start with the given string, encoded as UTF-8. */
    public static Span prefix(String prefix) {
        return prefix(LockAndMapKeyNaming.utf8("prefix", prefix));
    }

    /** Returns the span that contains every key. */
    public static Span all() {
        return prefix(ByteString.EMPTY);
    }

    /** Returns true if this span is a single key rather than a range. */
    public boolean isSingle() {
        return end.isEmpty();
    }

    /** Returns true if this span is a range without an upper bound. */
    public boolean isUnbounded() {
        return end.equals(UNBOUNDED);
    }

    /** Returns true if this span cannot contain any key, because its end is not after its start. */
    public boolean isEmpty() {
        return !contains(key);
    }

    /** Returns true if the given key is within this span. */
    public boolean contains(ByteString other) {
        if (isSingle()) {
            return key.equals(other);
        }
        return compare(key, other) <= 0 && (isUnbounded() || compare(other, end) < 0);
    }

    /** Returns the part of this range that follows the given key, for example to read the next page. */
    public Span after(ByteString last) {
        return new Span(last.concat(UNBOUNDED), end);
    }

    private static int compare(ByteString first, ByteString second) {
        int common = Math.min(first.size(), second.size());
        int same = 0;
        while (same < Math.min(common, SHORT_BYTES) && first.byteAt(same) == second.byteAt(same)) {
            same++;
        }
        if (same == SHORT_BYTES) {
            int mismatch = first.asReadOnlyByteBuffer().mismatch(second.asReadOnlyByteBuffer());
            same = mismatch < 0 ? common : mismatch;
        }
        return same == common
                ? first.size() - second.size()
                : Byte.compareUnsigned(first.byteAt(same), second.byteAt(same));
    }
}
