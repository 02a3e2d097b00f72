package dev.coracle.store.internal.model;

import dev.coracle.store.KeyValue;
import dev.coracle.store.StoreException;
import java.nio.charset.StandardCharsets;

/** Reads the decimal values of counters. */
public final class Numbers {
    /** The length of the lowest {@code long}. */
    private static final int MAX_CHARS = 20;

    private Numbers() {}

    /** The value of an entry, or a refusal. Only ASCII counts: the JDKs of two members may know different digits. */
    public static long parse(KeyValue entry) {
        try {
            return Long.parseLong(
                    entry.value().size() > MAX_CHARS ? "" : entry.value().toString(StandardCharsets.US_ASCII));
        } catch (NumberFormatException e) {
            throw new StoreException(
                    StoreException.Kind.NOT_A_NUMBER,
                    "key: " + Names.quote(entry.key()) + " has the value " + Names.quote(entry.value())
                            + ", which must be a decimal long");
        }
    }
}
