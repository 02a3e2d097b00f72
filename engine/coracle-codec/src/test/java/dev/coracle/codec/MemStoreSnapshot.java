package dev.coracle.codec;

import dev.coracle.codec.internal.Peers;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * The snapshot of raftify's memstore example, which contains its whole map.
 *
 * @param values an unmodifiable map of the values, sorted by unsigned key
 */
public record MemStoreSnapshot(NavigableMap<Long, String> values) {
    /** The minimum size of a map entry: its key and the length of its value. */
    private static final int VALUE_LEAST_BYTES = 2 * Long.BYTES;

    /** Creates a snapshot with an unmodifiable, sorted copy of the map. */
    public MemStoreSnapshot {
        values = Peers.ascending(values);
    }

    /** Encodes this map as the data of a snapshot. */
    public byte[] encode() {
        Bincode.Writer out = new Bincode.Writer().u64(values.size());
        values.forEach((key, value) -> out.u64(key).string(value));
        return out.toByteArray();
    }

    /**
     * Decodes the data of a snapshot, whose keys may be in any order.
     *
     * @throws CodecException if the bytes are not a valid snapshot
     */
    public static MemStoreSnapshot decode(byte[] bytes) throws CodecException {
        Bincode.Reader in = new Bincode.Reader(bytes);
        int count = in.count(VALUE_LEAST_BYTES, "values");
        NavigableMap<Long, String> values = new TreeMap<>(Long::compareUnsigned);
        for (int i = 0; i < count; i++) {
            values.put(in.u64("values.key"), in.string("values.value"));
        }
        return new MemStoreSnapshot(values);
    }
}
