package dev.coracle.internal.hosts.backup;

import dev.coracle.StartException;
import dev.coracle.internal.foundation.base.ApplicationKindCompatibility;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.settings.CompatibilityVersion;
import dev.coracle.internal.hosts.catalogue.ImmutableGroupProperties;
import dev.coracle.internal.management.backup.GroupBackupFormat;
import dev.coracle.internal.management.backup.ReleasePolicy;
import dev.coracle.internal.management.backup.RestoredLogSummary;
import dev.coracle.internal.management.backup.RestoredTerms;
import dev.coracle.internal.state.directory.MembershipLogReplayer;
import dev.coracle.internal.state.effects.EffectLogEntry;
import dev.coracle.internal.state.machine.CoracleLogFormat;
import dev.coracle.internal.state.machine.EntryEnvelope;
import dev.coracle.internal.state.machine.MemberTable;
import dev.coracle.node.LogStore;
import dev.coracle.node.StorageException;
import dev.coracle.raft.Bytes;
import dev.coracle.raft.Check;
import dev.coracle.raft.ConfChangeType;
import dev.coracle.raft.ConfChangeV2;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryId;
import dev.coracle.raft.EntryType;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Writes the initial log of a hosted group that is restored from a backup or recovered after losing its majority. The
 * group restarts with a single replica as its only member.
 *
 * @param id the member ID of that replica
 * @param log receives the entries, and must append each one as committed
 */
public record RestoredGroupLogWriter(long id, GroupBackupFormat.EntrySink log) {
    private static final long READ_BYTES = 1 << 20;

    /**
     * Copies the snapshot and the log entries from a group's backup to the restored replica.
     *
     * @throws StartException if the backup does not match the group's type
     */
    public RestoredLogSummary fill(
            GroupBackupFormat.Reader reader,
            String group,
            ImmutableGroupProperties traits,
            RestoredLogSummary.Snapshots snapshots)
            throws IOException, StartException, StorageException {
        RestoredLogSummary restored = RestoredLogSummary.fill(reader, id, this::alone, snapshots, log);
        String kind = reader.head().kind();
        if (!ApplicationKindCompatibility.match(traits.kind(), kind)) {
            throw HostBackupRestorer.refused("\"" + group + "\": the backup is of "
                    + ApplicationKindCompatibility.describe(kind) + ", but the type \"" + traits.type() + "\" runs "
                    + ApplicationKindCompatibility.describe(traits.kind()));
        }
        if (restored.required().onDisk() && !traits.onDisk()) {
            throw HostBackupRestorer.refused(
                    "\"" + group + "\": the backup is of a state machine on disk, but that of the type \""
                            + traits.type() + "\" is on the heap");
        }
        return restored;
    }

    /**
     * Returns a member table in which this replica is the only member. The list of removed members is cleared, because
     * the restored cluster reuses old member IDs and a removed ID cannot be added again.
     */
    private MemberTable alone(MemberTable old) {
        MemberTable empty = new MemberTable(MemberIds.byId(), MemberIds.sorted(List.of()), 1, old.required());
        return empty.withConfiguration(ConfState.ofVoters(id), MemberIds.byId());
    }

    /**
     * Appends the entries that start the new cluster's first term, with this replica as the only voter. Returns the ID
     * of the last entry.
     */
    public EntryId found(EntryId last, long lowestTerm, Bytes details, CompatibilityVersion required)
            throws IOException, StorageException {
        long term = RestoredTerms.firstTerm(last.term(), lowestTerm);
        log.accept(entry(term, last.index() + 1, MembershipLogReplayer.change(ConfChangeType.ADD_NODE, id, details)));
        log.accept(new Entry(
                term, last.index() + 2, EntryType.NORMAL, new EntryEnvelope.RequireVersion(required).encode()));
        return new EntryId(term, last.index() + 2);
    }

    /**
     * Appends an entry that lets a restored group publish its events and run its tasks without waiting for an operator,
     * if {@code policy} allows that. Does nothing if the group uses no effects.
     */
    public void release(ReleasePolicy policy, RestoredLogSummary restored, String group, EntryId last, long clusterId)
            throws IOException, StorageException {
        if (restored.required().covers(CompatibilityVersion.EFFECTS)
                && policy.releases(restored.origin().isUnreleasedCopy(group, clusterId))) {
            log.accept(new Entry(
                    last.term(), last.index() + 1, EntryType.NORMAL, new EffectLogEntry.Release(clusterId).encode()));
        }
    }

    /**
     * Returns the log entries that make a surviving replica the only member of its group. The entries are to be
     * appended to the replica's log. All existing entries of that log are treated as committed.
     */
    public static List<Entry> ofRecovery(long id, long term, LogStore log) throws StorageException {
        LogStore.Recovered found = log.recover(0);
        MembershipLogReplayer members = new MembershipLogReplayer(
                found.snapshot(), ConfState.EMPTY, CoracleLogFormat.INSTANCE.changes(), warning -> {});
        for (long next = found.snapshot().index() + 1; next <= found.lastIndex(); ) {
            List<Entry> read = log.read(0, next, found.lastIndex() + 1, READ_BYTES);
            Check.that(!read.isEmpty(), "entry %d is missing", next);
            read.forEach(members::apply);
            next += read.size();
        }
        List<Entry> entries = new ArrayList<>();
        for (ConfChangeV2 change : members.changesToKeepOnly(id, Bytes.EMPTY)) {
            entries.add(entry(term, found.lastIndex() + 1 + entries.size(), change));
        }
        return entries;
    }

    private static Entry entry(long term, long index, ConfChangeV2 change) {
        return new Entry(
                term,
                index,
                EntryType.CONF_CHANGE_V2,
                CoracleLogFormat.INSTANCE.changes().encode(change));
    }
}
