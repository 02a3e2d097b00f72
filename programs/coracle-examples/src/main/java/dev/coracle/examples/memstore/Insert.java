package dev.coracle.examples.memstore;

import dev.coracle.Codec;
import dev.coracle.codec.Bincode;
import dev.coracle.codec.CodecException;

/**
 * The example's only command, which sets the value of a key. It corresponds to {@code LogEntry::Insert} in raftify's
 * Rust example, so the key is an unsigned number.
 */
record Insert(long key, String value) {
    /**
     * A codec that produces the same bytes (in the bincode format) as raftify's Rust example. A cluster without Rust
     * nodes could simply use {@code Codec.records(Insert.class)}.
     */
    static final Codec<Insert> CODEC = Codec.of(Insert::encode, Insert::decode);

    private byte[] encode() {
        // The leading 0 is bincode's tag for the first variant of the Rust enum, LogEntry::Insert.
        return new Bincode.Writer().u32(0).u64(key).string(value).toByteArray();
    }

    private static Insert decode(byte[] bytes) {
        Bincode.Reader in = new Bincode.Reader(bytes);
        try {
            in.variant(1, "command");
            return new Insert(in.u64("key"), in.string("value"));
        } catch (CodecException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
    }
}
