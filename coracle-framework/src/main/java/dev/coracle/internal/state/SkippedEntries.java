package dev.coracle.internal.state;

import dev.coracle.StartException;
import dev.coracle.internal.base.MemberLog;
import dev.coracle.internal.settings.EntryName;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.Entry;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ConcurrentSkipListSet;

/** The entries that the operator wants skipped. Thread-safe. */
public final class SkippedEntries {

    /** Those that the applier has not reached yet. */
    private final NavigableSet<Long> pending = new ConcurrentSkipListSet<>();

    /** Those that were skipped since the start, each with the members of that moment. */
    private final NavigableMap<Long, ConfState> skipped = new ConcurrentSkipListMap<>();

    /** Tells the groups of a host apart in the log. */
    private volatile long cluster;

    private final MemberLog log;

    SkippedEntries(MemberLog log) {
        this.log = log;
    }

    /**
     * Adds an entry before the applier runs. It need not be in the log yet, since this member may be new or behind.
     *
     * @throws StartException if the entry is another cluster's. A recovered cluster has a new id and the old log, so
     *     ignoring the setting could apply a command that was reported as refused
     */
    public void add(String setting, EntryName entry, long clusterId) throws StartException {
        if (entry.clusterId() != clusterId) {
            throw new StartException(
                    StartException.Kind.CONTRADICTION,
                    setting + ": \"" + entry + "\" must name this member's cluster, " + Long.toHexString(clusterId)
                            + ". Remove it; or, if this cluster was restored or recovered from data of that one"
                            + " that includes the entry, change it to \""
                            + new EntryName(clusterId, entry.index()) + "\"");
        }
        cluster = clusterId;
        pending.add(entry.index());
    }

    /** Adds an entry that the data name as skipped, whatever the settings say. */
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
                cluster == 0 ? "on the member that this log comes from" : new EntryName(cluster, index));
        return true;
    }

    /**
     * Gives the {@link SkipFlag} to the entries that were skipped before a member was added. Earlier members follow their own settings,
     * so that a wrong setting on one of them does not spread.
     *
     * @param member 0 for a backup
     */
    public List<Entry> flaggedFor(long member, List<Entry> entries) {
        if (entries.isEmpty() || skipped.ceilingKey(entries.get(0).index()) == null) {
            return entries;
        }
        return entries.stream()
                .map(entry -> {
                    ConfState members = skipped.get(entry.index());
                    return members == null || members.contains(member) ? entry : SkipFlag.addTo(entry);
                })
                .toList();
    }

    /** Drops the entries up to an applied index. Skipping anything but a command would break members and sessions. */
    void appliedTo(long index) {
        while (!pending.isEmpty() && pending.first() <= index) {
            log.warn("entry {} is not skipped: it holds no new command of the application", pending.pollFirst());
        }
    }

    /** Drops the entries that a snapshot covers. */
    void restoredTo(long index) {
        pending.headSet(index, true).clear();
    }

    /** Makes a mistyped index visible before it hits an unrelated command. */
    public List<String> warnings() {
        return pending.stream()
                .map(index -> "it is configured to skip a command at entry " + index
                        + ", and has not met one there: check the index")
                .toList();
    }
}
