package dev.coracle.effects;

/**
 * Identifies the last event of a group that survived a restore or recovery. If a consumer received an event with a
 * greater ID from that group before the restore, the command that emitted that event has been lost.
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
     * Returns the {@link Event#source} of the group's events before the restore. A group that is restored under another
     * name gets a new source afterward.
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
     * <p>After a restore, this index is not lower than the index of {@link #id}. After a recovery it can be lower,
     * because a recovery also keeps the surviving member's uncommitted entries. Before it failed, the old cluster may
     * have committed different entries at those indexes, with a higher term. A consumer that received events or
     * messages from those other entries will wrongly discard the ones from the kept entries as duplicates.
     */
    public long committedIndex() {
        return committedIndex;
    }

    /** Returns a description for operators of which events the restored state contains. */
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
