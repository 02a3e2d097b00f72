package dev.coracle.effects;

/**
 * How far a restored or recovered state covers the events of one source. If a receiver has stored an event of that source with a greater
 * id before the restore, the command that emitted it is lost.
 */
public final class LastEvent {
    private final String source;
    private final String group;
    private final EffectId id;
    private final long committedIndex;

    /** Takes the values of the accessors. */
    public LastEvent(String source, String group, EffectId id, long committedIndex) {
        this.committedIndex = committedIndex;
        this.source = source;
        this.group = group;
        this.id = id;
    }

    /** The {@link Event#source} of those events. A group that is restored under another name gets a new one afterwards. */
    public String source() {
        return source;
    }

    /** Their {@link Event#group}; empty for a single {@code Raft}. */
    public String group() {
        return group;
    }

    /** At least the id of the state's last event, and less than that of any later one. No event needs to have it. */
    public EffectId id() {
        return id;
    }

    /**
     * The last entry that was known to be committed. It is below that of the {@link #id} only for a recovery, which keeps the survivor's whole log.
     * If a later leader had replaced the entries between, receivers take their events and messages for repetitions.
     */
    public long committedIndex() {
        return committedIndex;
    }

    /** The same in words, for an operator. */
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
