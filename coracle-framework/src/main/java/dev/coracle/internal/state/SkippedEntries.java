package dev.coracle.internal.state;

import dev.coracle.StartException;
import dev.coracle.internal.base.MemberLogger;
import dev.coracle.internal.settings.ClusterEntryId;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.Entry;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ConcurrentSkipListSet;

/** Tracks the log entries whose commands the operator has configured to be skipped. Thread-safe. */
public final class SkippedEntries {

    /** The indexes to skip that the applier has not reached yet. */
    private final NavigableSet<Long> pending = new ConcurrentSkipListSet<>();

    /** The indexes that have been skipped since startup, each with the configuration at that time. */
    private final NavigableMap<Long, ConfState> skipped = new ConcurrentSkipListMap<>();

    /** The cluster ID from the setting, which distinguishes a host's groups in log messages. */
    private volatile long cluster;

    private final MemberLogger log;

    SkippedEntries(MemberLogger log) {
        this.log = log;
    }

    /**
     * Adds an entry to skip, before the applier starts. The entry need not be in the log yet, since this member may be
     * new or lagging.
     *
     * @throws StartException if the entry names a different cluster. A recovered cluster has a new ID but the old log,
     *     so ignoring the setting could apply a command that was reported as refused
     */
    public void add(String setting, ClusterEntryId entry, long clusterId) throws StartException {
        if (entry.clusterId() != clusterId) {
            throw new StartException(
                    StartException.Kind.CONTRADICTION,
                    setting + ": \"" + entry + "\" must name this member's cluster, " + Long.toHexString(clusterId)
                            + ". Remove it; or, if this cluster was restored or recovered from data of that one"
                            + " that includes the entry, change it to \""
                            + new ClusterEntryId(clusterId, entry.index()) + "\"");
        }
        cluster = clusterId;
        pending.add(entry.index());
    }

    /** Adds an entry that the stored data marks as skipped, regardless of the settings. */
    public void inherit(long index) {
        pending.add(index);
    }

    /** Returns whether to skip the command at an index. Called once for each command. */
    boolean take(long index, ConfState members) {
        if (pending.isEmpty() || !pending.remove(index)) {
            return false;
        }
        skipped.put(index, members);
        log.warn(
                "the command of entry {} is skipped, as configured ({})",
                index,
                cluster == 0 ? "on the member that this log comes from" : new ClusterEntryId(cluster, index));
        return true;
    }

    /**
     * Returns the entries to send to a member, with the {@link SkippedEntryFlag} added to those that were skipped before the
     * member joined. Members that were already present follow their own settings, so that a wrong setting on one member
     * does not spread.
     *
     * @param member the recipient's ID, or 0 for a backup
     */
    public List<Entry> flaggedFor(long member, List<Entry> entries) {
        if (entries.isEmpty() || skipped.ceilingKey(entries.get(0).index()) == null) {
            return entries;
        }
        return entries.stream()
                .map(entry -> {
                    ConfState members = skipped.get(entry.index());
                    return members == null || members.contains(member) ? entry : SkippedEntryFlag.addTo(entry);
                })
                .toList();
    }

    /**
     * Discards, with a warning, the configured skips up to an applied index that did not match a command. Skipping
     * other entries would corrupt the membership or the sessions.
     */
    void appliedTo(long index) {
        while (!pending.isEmpty() && pending.first() <= index) {
            log.warn("entry {} is not skipped: it holds no new command of the application", pending.pollFirst());
        }
    }

    /** Discards the configured skips that a restored snapshot covers. */
    void restoredTo(long index) {
        pending.headSet(index, true).clear();
    }

    /**
     * Returns a warning for each configured skip that has not been reached, which exposes a mistyped index before it
     * affects an unrelated command.
     */
    public List<String> warnings() {
        return pending.stream()
                .map(index -> "it is configured to skip a command at entry " + index
                        + ", and has not met one there: check the index")
                .toList();
    }
}
