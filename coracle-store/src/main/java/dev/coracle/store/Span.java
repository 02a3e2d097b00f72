package dev.coracle.store;

import com.google.protobuf.ByteString;
import dev.coracle.store.internal.model.Names;
import java.util.Comparator;
import java.util.Objects;

/**
 * A key, or a range of keys in unsigned byte order, written as etcd does.
 *
 * @param key the first key
 * @param end empty for the one key, a single zero byte for all keys from it on, and otherwise the first key behind the span
 */
public record Span(ByteString key, ByteString end) {
    /** The order of keys. */
    public static final Comparator<ByteString> ORDER = Span::compare;

    private static final ByteString UNBOUNDED = ByteString.copyFrom(new byte[1]);

    /** Beyond so many equal bytes, a comparison is worth the buffers that make it faster. */
    private static final int SHORT_BYTES = 64;

    /** Refuses null. */
    public Span {
        Objects.requireNonNull(key, "key");
        Objects.requireNonNull(end, "end");
    }

    /** One key. */
    public static Span of(ByteString key) {
        return new Span(key, ByteString.EMPTY);
    }

    /** One key, as UTF-8. */
    public static Span of(String key) {
        return of(Names.utf8("key", key));
    }

    /** All keys that begin with some bytes. */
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

    /** All keys that begin with a text, as UTF-8. */
    public static Span prefix(String prefix) {
        return prefix(Names.utf8("prefix", prefix));
    }

    /** All keys. */
    public static Span all() {
        return prefix(ByteString.EMPTY);
    }

    /** Whether this is one key. */
    public boolean isSingle() {
        return end.isEmpty();
    }

    /** Whether all keys from the first one on belong to this span. */
    public boolean isUnbounded() {
        return end.equals(UNBOUNDED);
    }

    /** Whether no key belongs to this span, because it ends where it begins or before. */
    public boolean isEmpty() {
        return !contains(key);
    }

    /** Whether a key belongs to this span. */
    public boolean contains(ByteString other) {
        if (isSingle()) {
            return key.equals(other);
        }
        return compare(key, other) <= 0 && (isUnbounded() || compare(other, end) < 0);
    }

    /** The keys of this range that come after one of them. */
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
