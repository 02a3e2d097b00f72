package dev.coracle.store.internal.model;

import dev.coracle.store.KeyValue;
import dev.coracle.store.StoreException;
import java.nio.charset.StandardCharsets;

/** Parses the decimal values of counters. */
public final class CounterValueParser {
    /** The length of {@code Long.MIN_VALUE} in decimal. */
    private static final int MAX_CHARS = 20;

    private CounterValueParser() {}

    /**
     * Parses an entry's value as a {@code long}, or throws a {@link StoreException}. Accepts only ASCII digits, since
     * members' JDKs may recognize different Unicode digits.
     */
    public static long parse(KeyValue entry) {
        try {
            return Long.parseLong(
                    entry.value().size() > MAX_CHARS ? "" : entry.value().toString(StandardCharsets.US_ASCII));
        } catch (NumberFormatException e) {
            throw new StoreException(
                    StoreException.Kind.NOT_A_NUMBER,
                    "key: " + LockAndMapKeyNaming.quote(entry.key()) + " has the value "
                            + LockAndMapKeyNaming.quote(entry.value()) + ", which must be a decimal long");
        }
    }
}
