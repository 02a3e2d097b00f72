package dev.coracle.internal.backup;

import dev.coracle.codec.Dialect;
import dev.coracle.effects.LastEvent;
import dev.coracle.internal.base.Ids;
import dev.coracle.internal.directory.ClusterFile;
import dev.coracle.internal.effects.state.SourceReader;
import dev.coracle.internal.settings.Version;
import dev.coracle.internal.state.Envelope;
import dev.coracle.internal.state.MemberTable;
import dev.coracle.internal.state.SnapshotHead;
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
 * What a backup has put into an empty log.
 *
 * @param last the last entry, or the snapshot
 * @param required the version that the backup requires
 * @param lastEvent null if its commands have no effects
 */
public record RestoredLog(
        EntryId last, Version required, @Nullable LastEvent lastEvent) {
    private static final long GROUP = 0;

    /** Takes the snapshot with which an empty log begins. */
    public interface Snapshots {
        void write(SnapshotMetadata metadata, SnapshotHead head, InputStream rest) throws IOException, StorageException;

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

    /** Records a stored snapshot as the beginning of an empty log. */
    public static void beginAt(SnapshotMetadata snapshot, LogStore log) throws StorageException {
        log.appendSnapshot(GROUP, snapshot);
        log.append(GROUP, new HardState(snapshot.term(), 0, snapshot.index()), List.of());
    }

    /**
     * Writes what a backup holds. Its members are left out, from the first entry on: they may run, and would be called.
     *
     * @param id the only member of the snapshot
     * @param members derives the snapshot's member table from the backup's
     * @param entries appends each entry to the log
     */
    public static RestoredLog fill(
            Backup.Reader reader,
            long id,
            UnaryOperator<MemberTable> members,
            Snapshots snapshots,
            Backup.EntrySink entries)
            throws IOException, StorageException {
        EntryId start = reader.head().snapshot().id();
        SnapshotMetadata snapshot = new SnapshotMetadata(start.index(), start.term(), ConfState.ofVoters(id));
        SourceReader source = new SourceReader();
        Version[] required = {Version.NONE};
        if (snapshot.index() > 0) {
            InputStream data = reader.data();
            SnapshotHead head = SnapshotHead.read(data);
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
            required[0] = required[0].max(Envelope.RequireVersion.in(kept.data()));
        });
        return new RestoredLog(
                new EntryId(term[0], reader.head().lastIndex()),
                required[0],
                source.lastEvent(reader.head().lastIndex()).orElse(null));
    }

    /**
     * The last event, for a restore of several groups. A copy that has no identity yet still names the source of its original, and must
     * not contradict what is told of that.
     */
    public Optional<LastEvent> lastEventOf(String group, Collection<String> restored) {
        return Optional.ofNullable(lastEvent)
                .filter(event -> event.group().equals(group) || !restored.contains(event.group()));
    }

    /** The cluster file for a member at a backup's address, alone in a new cluster. */
    public static ClusterFile clusterFile(BackupHead head, long clusterId, String name, long member, String runs) {
        return new ClusterFile(
                        Dialect.NATIVE,
                        clusterId,
                        name,
                        member,
                        head.incarnation(),
                        ClusterFile.State.MEMBER,
                        head.address(),
                        List.of(),
                        Ids.byId(),
                        Ids.byId(),
                        ClusterFile.Past.NONE,
                        Version.NONE,
                        runs,
                        0)
                .inNewCluster(clusterId);
    }
}
