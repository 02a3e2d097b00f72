package dev.coracle.store;

import org.jspecify.annotations.Nullable;

/**
 * A change to one key, as reported by a watch.
 *
 * @param entry the key's entry after the change. For a deletion, the entry contains only the key, and the revision of
 *     the deletion as its {@code modRevision}
 * @param previous the key's entry before the change; null if there was none, it was not requested, or it has been
 *     compacted
 */
public record Event(KeyValue entry, @Nullable KeyValue previous) {
    /** Returns true if this event deleted the key, and false if it set the key. */
    public boolean isDeletion() {
        return entry.version() == 0;
    }

    /** Returns the store revision at which the change was made. */
    public long revision() {
        return entry.modRevision();
    }

    /** Returns this event with its previous entry set to null. */
    public Event withoutPrevious() {
        return previous == null ? this : new Event(entry, null);
    }
}
