package dev.coracle.effects;

/**
 * Identifies the last of a group's events to have survived a restore or recovery. If a consumer received an event with
 * a greater ID from that group before the restore, the command that emitted that event has been lost.
 */
public final class LastEvent {
    private final String source;
    private final String group;
    private final EffectId id;
    private final long committedIndex;

    /** Creates an instance with the given values. Applications need this constructor only in tests. */
    public LastEvent(String source, String group, EffectId id, long committedIndex) {
        this.committedIndex = committedIndex;
        this.source = source;
        this.group = group;
        this.id = id;
    }

    /**
     * Returns the ID that identified the group in its events ({@link Event#source}) before the restore. A group that is
     * restored under another name gets a new source afterward.
     */
    public String source() {
        return source;
    }

    /** Returns the name of the group that emitted the events, or an empty string for a standalone {@code Raft}. */
    public String group() {
        return group;
    }

    /**
     * Returns the boundary between restored and lost events: restored events have at most this ID, and all later events
     * have a greater ID. There need not be an event with exactly this ID.
     */
    public EffectId id() {
        return id;
    }

    /**
     * Returns the index of the last log entry that was known to be committed when the group was restored or recovered.
     *
     * <p>If this index is lower than the index of {@link #id}, consumers may miss events or messages from the entries
     * in between. That is possible only after a recovery, which keeps the surviving member's uncommitted entries. The
     * old cluster may have replaced those entries in a higher term. A consumer that has seen the higher IDs of the
     * replacements then mistakes the recovered events or messages for duplicates.
     */
    public long committedIndex() {
        return committedIndex;
    }

    /** Returns a human-readable text that says which events the restored state contains. */
    @Override
    public String toString() {
        return "source " + source + (group.isEmpty() ? "" : " (" + group + ")") + ": the state has its events up to "
                + id + "; receivers may have later ones"
                + (committedIndex >= id.index()
                        ? ""
                        : ". The entries " + (committedIndex + 1) + " to " + id.index()
                                + " were not known to be committed; a receiver with later ones may never get their events and messages");
    }
}
