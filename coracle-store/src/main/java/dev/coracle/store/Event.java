package dev.coracle.store;

import org.jspecify.annotations.Nullable;

/**
 * A change of one key.
 *
 * @param entry the key afterwards. For a deletion it has only the key and, as its mod revision, the revision of the event.
 * @param previous the key before; null if there was none, if it was not asked for, or if the history no longer has it
 */
public record Event(KeyValue entry, @Nullable KeyValue previous) {
    /** Whether the key was deleted. */
    public boolean isDeletion() {
        return entry.version() == 0;
    }

    /** The revision that made the change. */
    public long revision() {
        return entry.modRevision();
    }

    /** The same event without the previous entry. */
    public Event withoutPrevious() {
        return previous == null ? this : new Event(entry, null);
    }
}
