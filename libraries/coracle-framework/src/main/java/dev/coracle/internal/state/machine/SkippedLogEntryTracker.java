package dev.coracle.internal.state.machine;

import dev.coracle.StartException;
import dev.coracle.internal.foundation.base.MemberLogger;
import dev.coracle.internal.foundation.settings.LogEntryToSkip;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.Entry;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ConcurrentSkipListSet;

/** Tracks the log entries whose commands the operator has configured to be skipped. Thread-safe. */
public final class SkippedLogEntryTracker {

    /** The log indexes that the operator has chosen to skip, and that the state machine has not reached yet. */
    private final NavigableSet<Long> pending = new ConcurrentSkipListSet<>();

    /** Maps each log index that was skipped since startup to the Raft membership at that index. */
    private final NavigableMap<Long, ConfState> skipped = new ConcurrentSkipListMap<>();

    /**
     * The cluster ID given in the {@code skipEntry} setting. Log messages include it to identify the group that skipped
     * a command, since each group on a host has its own cluster ID.
     */
    private volatile long cluster;

    private final MemberLogger log;

    SkippedLogEntryTracker(MemberLogger log) {
        this.log = log;
    }

    /**
     * Registers a log entry whose command is to be skipped. Must be called before the state machine's thread starts.
     * The entry need not be in the log yet, because this member may be new or lagging.
     *
     * <p>A setting that names another cluster is rejected rather than ignored. A recovered cluster keeps the old log
     * but has a new ID. If the setting with the old ID were ignored, the new cluster would apply a command that the old
     * one had skipped.
     *
     * @throws StartException if the entry's cluster ID differs from {@code clusterId}
     */
    public void add(String setting, LogEntryToSkip entry, long clusterId) throws StartException {
        if (entry.clusterId() != clusterId) {
            throw new StartException(
                    StartException.Kind.CONTRADICTION,
                    setting + ": \"" + entry + "\" must name this member's cluster, " + Long.toHexString(clusterId)
                            + ". Remove it; or, if this cluster was restored or recovered from data of that one"
                            + " that includes the entry, change it to \""
                            + new LogEntryToSkip(clusterId, entry.index()) + "\"");
        }
        cluster = clusterId;
        pending.add(entry.index());
    }

    /**
     * Registers a log entry that an operator chose to skip in an earlier run, as recorded in the data directory or in
     * the entry itself. The command is then skipped even if this member's settings do not name the entry.
     */
    public void inherit(long index) {
        pending.add(index);
    }

    /**
     * Returns whether the command at the given log index must be skipped, and if so records it as skipped. Must be
     * called exactly once for each command in the log.
     */
    boolean take(long index, ConfState members) {
        if (pending.isEmpty() || !pending.remove(index)) {
            return false;
        }
        skipped.put(index, members);
        log.warn(
                "the command of entry {} is skipped, as configured ({})",
                index,
                cluster == 0 ? "on the member that this log comes from" : new LogEntryToSkip(cluster, index));
        return true;
    }

    /** Returns whether a command has been skipped since startup. */
    public boolean hasSkipped() {
        return !skipped.isEmpty();
    }

    /**
     * Prepares log entries to be sent to another member or written to a backup.
     *
     * <p>If this member skipped an entry before the recipient joined the cluster, the entry gets a
     * {@link SkippedEntryFlag}, so that the recipient skips it too. If the recipient was already a member at that time,
     * the entry is not flagged. That keeps a wrong skip setting on one member from spreading to the others.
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
     * Discards the skip requests that are still pending although their index has been applied, and logs a warning for
     * each. Such a request named an entry that is not an application command. Skipping such an entry would corrupt the
     * membership or the sessions.
     */
    void appliedTo(long index) {
        while (!pending.isEmpty() && pending.first() <= index) {
            log.warn("entry {} is not skipped: it holds no new command of the application", pending.pollFirst());
        }
    }

    /**
     * Forgets the entries to be skipped up to and including {@code index}. Called after restoring a snapshot at that
     * index, because those entries will never be applied.
     */
    void restoredTo(long index) {
        pending.headSet(index, true).clear();
    }

    /**
     * Returns a warning for each entry that is configured to be skipped but has not been reached yet. The warning helps
     * the operator to notice a mistyped index before an unrelated command is skipped.
     */
    public List<String> warnings() {
        return pending.stream()
                .map(index -> "it is configured to skip a command at entry " + index
                        + ", but found none there: check the index")
                .toList();
    }
}
