package dev.coracle.store.internal.model;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;

/**
 * Speeds up the search for a key within one node of the key tree. The node's <em>hints</em> are a single array that
 * holds the keys' common prefix, followed by an eight-byte hint for each key. Searching that array avoids a cache miss
 * for each key, since the keys themselves are scattered over the heap.
 */
final class KeyTreeSearchHints {
    private static final VarHandle LONGS = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);
    private static final int MAX_PREFIX_BYTES = 64;

    private KeyTreeSearchHints() {}

    static byte[] of(byte[][] keys) {
        if (keys.length == 0) {
            return new byte[0];
        }
        int prefix = prefixOf(keys);
        byte[] hints = new byte[prefix + keys.length * Long.BYTES];
        System.arraycopy(keys[0], 0, hints, 0, prefix);
        for (int i = 0; i < keys.length; i++) {
            LONGS.set(hints, prefix + i * Long.BYTES, hintOf(keys[i], prefix));
        }
        return hints;
    }

    private static int prefixOf(byte[][] keys) {
        int mismatch = Arrays.mismatch(keys[0], keys[keys.length - 1]);
        return Math.min(MAX_PREFIX_BYTES, mismatch < 0 ? keys[0].length : mismatch);
    }

    /**
     * Returns a tree node's hints after the key at position {@code place} was inserted, replaced or removed. They are
     * rebuilt from all keys only if the common prefix has changed.
     */
    static byte[] afterChange(byte[] hints, int countBefore, byte[][] keys, int place) {
        int prefix = hints.length - countBefore * Long.BYTES;
        if (keys.length < 2 || ((place == 0 || place >= keys.length - 1) && prefixOf(keys) != prefix)) {
            return of(keys);
        }
        byte[] changed = Arrays.copyOf(hints, prefix + keys.length * Long.BYTES);
        int offset = prefix + place * Long.BYTES;
        if (keys.length >= countBefore) {
            LONGS.set(changed, offset, hintOf(keys[place], prefix));
            offset += Long.BYTES;
        }
        int rest = changed.length - offset;
        System.arraycopy(hints, hints.length - rest, changed, offset, rest);
        return changed;
    }

    /** Returns the position of a key, or the bitwise complement of its insertion point if it is absent. */
    static int search(byte[] hints, byte[][] keys, int count, byte[] key) {
        int prefix = hints.length - count * Long.BYTES;
        int byPrefix = Arrays.compareUnsigned(key, 0, Math.min(prefix, key.length), hints, 0, prefix);
        if (byPrefix != 0) {
            return byPrefix < 0 ? ~0 : ~count;
        }
        long hint = hintOf(key, prefix);
        int low = 0;
        int high = count;
        while (low < high) {
            int middle = (low + high) >>> 1;
            long other = (long) LONGS.get(hints, prefix + middle * Long.BYTES);
            int order = other == hint && key.length - prefix >= Long.BYTES
                    ? Arrays.compareUnsigned(keys[middle], key)
                    : Long.compareUnsigned(other, hint);
            if (order == 0) {
                return middle;
            } else if (order < 0) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return ~low;
    }

    /**
     * Returns a key's hint: the seven bytes after the common prefix, padded with zeros, and then the remaining length, up
     * to eight. A lower hint always means a lower key. Equal hints with a length below eight mean equal keys.
     */
    private static long hintOf(byte[] key, int prefix) {
        long hint = 0;
        for (int i = prefix; i < prefix + Long.BYTES - 1; i++) {
            hint = hint << Byte.SIZE | (i < key.length ? Byte.toUnsignedInt(key[i]) : 0);
        }
        return hint << Byte.SIZE | Math.min(key.length - prefix, Long.BYTES);
    }
}
