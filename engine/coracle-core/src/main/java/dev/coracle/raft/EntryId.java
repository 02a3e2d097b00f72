package dev.coracle.raft;

/**
 * The term and index that identify a log entry. Two logs that contain an entry with the same ID are identical up to
 * that entry (§5.3, Log Matching).
 */
public record EntryId(long term, long index) {
    /** The ID that stands for no entry. */
    static final EntryId NONE = new EntryId(0, 0);

    /**
     * Returns true if a log that ends with this entry is at least as up to date as one that ends with {@code other}
     * (§5.4.1).
     */
    public boolean isAtLeast(EntryId other) {
        return term != other.term ? term > other.term : index >= other.index;
    }
}
