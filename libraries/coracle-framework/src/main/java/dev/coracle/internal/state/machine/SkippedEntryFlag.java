package dev.coracle.internal.state.machine;

import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryType;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes the flag that marks a log entry whose command an operator has chosen to skip. The flag is one byte
 * in the entry's context field, after the timestamp if there is one.
 *
 * <p>The flag is part of the entry, so backups contain it, and so do the logs of members that were never configured to
 * skip the entry. Only Coracle's native protocol uses the flag.
 */
public final class SkippedEntryFlag {
    private static final byte FLAG = 'S';

    private SkippedEntryFlag() {}

    static boolean isIn(byte @Nullable [] context) {
        return context != null && context.length > placeIn(context) && context[placeIn(context)] == FLAG;
    }

    /**
     * Returns a copy of the entry with the skip flag set. An empty entry or a configuration change is returned
     * unchanged.
     */
    public static Entry addTo(Entry entry) {
        if (entry.type() != EntryType.NORMAL || entry.isEmpty()) {
            return entry;
        }
        byte[] context = Objects.requireNonNullElse(entry.context(), new byte[0]);
        int place = placeIn(context);
        byte[] flagged = Arrays.copyOf(context, Math.max(context.length, place + 1));
        flagged[place] = FLAG;
        return new Entry(entry.term(), entry.index(), entry.type(), entry.data(), flagged);
    }

    private static int placeIn(byte[] context) {
        return context.length < Long.BYTES ? 0 : Long.BYTES;
    }
}
