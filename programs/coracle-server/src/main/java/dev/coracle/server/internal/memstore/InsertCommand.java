package dev.coracle.server.internal.memstore;

/**
 * A command that sets the value of a key unconditionally.
 *
 * @param key an unsigned 64-bit integer
 * @param value any string that can be encoded in UTF-8
 */
record InsertCommand(long key, String value) implements MapCommand {
    @Override
    public String toString() {
        return "Insert(" + Long.toUnsignedString(key) + ", \"" + value + "\")";
    }
}
