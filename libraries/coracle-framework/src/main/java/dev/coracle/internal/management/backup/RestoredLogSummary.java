package dev.coracle.internal.management.backup;

import dev.coracle.codec.Dialect;
import dev.coracle.effects.LastEvent;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.settings.CompatibilityVersion;
import dev.coracle.internal.state.directory.ClusterIdentityFile;
import dev.coracle.internal.state.effects.EventSourceIdentity;
import dev.coracle.internal.state.effects.LastEventIdFinder;
import dev.coracle.internal.state.machine.EntryEnvelope;
import dev.coracle.internal.state.machine.MemberTable;
import dev.coracle.internal.state.machine.SnapshotHeader;
import dev.coracle.node.LogStore;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.StorageException;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryId;
import dev.coracle.raft.EntryType;
import dev.coracle.raft.HardState;
import dev.coracle.raft.SnapshotMetadata;
import java.io.IOException;
import java.io.InputStream;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Describes the log that was created by restoring a backup.
 *
 * @param last the ID of the log's last entry, or of its snapshot if there are no entries
 * @param required the minimum version that a member must run to use the restored data
 * @param lastEvent the last emitted event that the backup covers, or null if the group uses no effects
 * @param origin the identity that the group had as a source of effects when it was backed up
 */
public record RestoredLogSummary(
        EntryId last,
        CompatibilityVersion required,
        @Nullable LastEvent lastEvent,
        EventSourceIdentity origin) {
    private static final long GROUP = 0;

    /** Stores the snapshot with which a restored log starts. */
    public interface Snapshots {
        void write(SnapshotMetadata metadata, SnapshotHeader head, InputStream rest)
                throws IOException, StorageException;

        static Snapshots of(SnapshotStore store, LogStore log) {
            return (metadata, head, rest) -> {
                try (SnapshotStore.Sink sink = store.create(GROUP, metadata)) {
                    head.write(sink.data());
                    rest.transferTo(sink.data());
                    sink.commit();
                }
                beginAt(metadata, log);
            };
        }
    }

    /** Initializes an empty log so that it starts at the given snapshot, whose data must already be stored. */
    public static void beginAt(SnapshotMetadata snapshot, LogStore log) throws StorageException {
        log.appendSnapshot(GROUP, snapshot);
        log.append(GROUP, new HardState(snapshot.term(), 0, snapshot.index()), List.of());
    }

    /**
     * Copies a backup's snapshot and log entries into a new log. The members of the backed-up cluster are removed from
     * the snapshot, and configuration changes are replaced by empty entries. This keeps the restored member from
     * contacting those members, which may still be running.
     *
     * @param id the member ID of the restored member, which becomes the only member in the snapshot
     * @param members converts the backup's member table into the member table of the restored snapshot
     * @param entries appends each entry to the log
     */
    public static RestoredLogSummary fill(
            GroupBackupFormat.Reader reader,
            long id,
            UnaryOperator<MemberTable> members,
            Snapshots snapshots,
            GroupBackupFormat.EntrySink entries)
            throws IOException, StorageException {
        EntryId start = reader.head().snapshot().id();
        SnapshotMetadata snapshot = new SnapshotMetadata(start.index(), start.term(), ConfState.ofVoters(id));
        LastEventIdFinder source = new LastEventIdFinder();
        CompatibilityVersion[] required = {CompatibilityVersion.NONE};
        if (snapshot.index() > 0) {
            InputStream data = reader.data();
            SnapshotHeader head = SnapshotHeader.read(data);
            required[0] = head.table().required();
            snapshots.write(snapshot, head.with(members.apply(head.table())), source.readSnapshot(start, head, data));
        }
        long[] term = {snapshot.term()};
        reader.readEntries(entry -> {
            term[0] = entry.term();
            boolean change = entry.type() != EntryType.NORMAL;
            Entry kept = change ? new Entry(entry.term(), entry.index(), EntryType.NORMAL, null) : entry;
            entries.accept(kept);
            source.readEntry(kept);
            required[0] = required[0].max(EntryEnvelope.RequireVersion.in(kept.data()));
        });
        return new RestoredLogSummary(
                new EntryId(term[0], reader.head().lastIndex()),
                required[0],
                source.lastEvent(reader.head().lastIndex()).orElse(null),
                source.origin());
    }

    /**
     * Returns the last event of {@code group} that survived the restore, for reporting to the operator.
     * {@code restored} names all groups that were restored together.
     *
     * <p>If {@code group} is a copy of another group, that event may have been emitted by the original group. If the
     * original is in {@code restored} too, this method returns empty, to avoid reporting the original's events twice.
     */
    public Optional<LastEvent> lastEventOf(String group, Collection<String> restored) {
        return Optional.ofNullable(lastEvent)
                .filter(event -> event.group().equals(group) || !restored.contains(event.group()));
    }

    /** Returns the cluster file for the only member of a new cluster, at the address recorded in a backup. */
    public static ClusterIdentityFile clusterFile(
            BackupHeader head, long clusterId, String name, long member, String runs) {
        return new ClusterIdentityFile(
                        Dialect.NATIVE,
                        clusterId,
                        name,
                        member,
                        head.incarnation(),
                        ClusterIdentityFile.State.MEMBER,
                        head.address(),
                        List.of(),
                        MemberIds.byId(),
                        MemberIds.byId(),
                        ClusterIdentityFile.Past.NONE,
                        CompatibilityVersion.NONE,
                        runs,
                        0)
                .inNewCluster(clusterId);
    }
}
