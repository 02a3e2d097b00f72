package dev.coracle.server.internal.memstore;

/**
 * Puts a value at a key, whatever is there.
 *
 * @param key a u64
 * @param value any text that UTF-8 can hold
 */
record Insert(long key, String value) implements MapCommand {
    @Override
    public String toString() {
        return "Insert(" + Long.toUnsignedString(key) + ", \"" + value + "\")";
    }
}
