package dev.coracle.codec;

/**
 * The log entry of raftify's memstore example, which sets a key to a value.
 *
 * @param key the key, an unsigned number
 * @param value the value
 */
public record MemStoreInsert(long key, String value) {
    /** Encodes this command as the data of a log entry. */
    public byte[] encode() {
        return new Bincode.Writer().u32(0).u64(key).string(value).toByteArray();
    }

    /**
     * Decodes a command from the data of a log entry.
     *
     * @throws CodecException if the bytes are not a valid command
     */
    public static MemStoreInsert decode(byte[] bytes) throws CodecException {
        Bincode.Reader in = new Bincode.Reader(bytes);
        in.variant(1, "Insert");
        return new MemStoreInsert(in.u64("Insert.key"), in.string("Insert.value"));
    }
}
