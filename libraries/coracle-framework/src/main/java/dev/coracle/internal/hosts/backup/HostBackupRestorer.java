package dev.coracle.internal.hosts.backup;

import dev.coracle.StartException;
import dev.coracle.StoreRevisions;
import dev.coracle.effects.LastEvent;
import dev.coracle.internal.foundation.base.ApplicationKindCompatibility;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.settings.CompatibilityVersion;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.hosts.catalogue.GroupCatalogue;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueCommand;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueState;
import dev.coracle.internal.hosts.catalogue.GroupDeclaration;
import dev.coracle.internal.hosts.catalogue.GroupMetadata;
import dev.coracle.internal.hosts.catalogue.ImmutableGroupProperties;
import dev.coracle.internal.management.backup.BackupHeader;
import dev.coracle.internal.management.backup.ChecksummedLogRangeFinder;
import dev.coracle.internal.management.backup.GroupBackupFormat;
import dev.coracle.internal.management.backup.PostRestoreRevisionEntryBuilder;
import dev.coracle.internal.management.backup.ReleasePolicy;
import dev.coracle.internal.management.backup.RestoredLogSummary;
import dev.coracle.internal.state.checkpoint.CheckpointDirectories;
import dev.coracle.internal.state.checkpoint.CheckpointSnapshotStore;
import dev.coracle.internal.state.directory.ClusterIds;
import dev.coracle.internal.state.directory.CodecSchemaFile;
import dev.coracle.internal.state.directory.DataDirectory;
import dev.coracle.internal.state.directory.VerifiedLogRangeFile;
import dev.coracle.internal.state.machine.ClientSessionTable;
import dev.coracle.internal.state.machine.ConfChangeContextCodec;
import dev.coracle.internal.state.machine.EntryEnvelope;
import dev.coracle.internal.state.machine.MemberTable;
import dev.coracle.internal.state.machine.SnapshotHeader;
import dev.coracle.node.Agent;
import dev.coracle.node.LogStore;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.StorageException;
import dev.coracle.raft.Bytes;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryId;
import dev.coracle.raft.EntryType;
import dev.coracle.raft.HardState;
import dev.coracle.raft.SnapshotMetadata;
import dev.coracle.wal.WalOptions;
import dev.coracle.wal.shared.HostStorage;
import dev.coracle.wal.shared.SharedLogOptions;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.function.Consumer;

/**
 * Restores backups into the data directory of a new cluster with one host. An instance is used once: add the backups,
 * and then call {@link #run}.
 */
public final class HostBackupRestorer {
    private static final long GROUP = 0;

    /**
     * The extra disk space requested for each log write, to cover record headers, a hard state and a snapshot record.
     */
    private static final int SLACK_BYTES = 1 << 10;

    private final World world;
    private final StoreRevisions revisions;
    private final Map<String, GroupDeclaration> declarations = new LinkedHashMap<>();

    /** The input stream for each group's backup, in reading order. Several groups may share a stream. */
    private final Map<String, InputStream> streams = new LinkedHashMap<>();

    private final Map<String, Options> options = new HashMap<>();
    private final Set<String> namedGroups = new HashSet<>();
    private boolean rehearsal;

    /**
     * The options for restoring the groups in one backup.
     *
     * @param publishes whether the restored groups may publish their events without waiting for an operator
     * @param lastEvents called after the restore with the last event that each group had emitted before the backup
     */
    public record Options(boolean publishes, Consumer<LastEvent> lastEvents) {}

    public HostBackupRestorer(World world, StoreRevisions revisions) {
        this.world = world;
        this.revisions = revisions;
    }

    /** Makes the restored cluster a rehearsal. */
    public void rehearse() {
        rehearsal = true;
    }

    /** Reads the {@link HostBackupHeader} of a backup of several groups, and adds those groups to this restore. */
    public void addHost(InputStream backup, Options wanted) throws IOException, StartException {
        HostBackupHeader head = HostBackupHeader.read(backup);
        for (GroupDeclaration declared : head.declarations()) {
            declare(declared);
        }
        for (String group : head.groups()) {
            add(group, backup, wanted);
        }
    }

    /**
     * Adds one group to this restore. The stream {@code backup} must contain that group's backup in the
     * {@link GroupBackupFormat}.
     */
    public void addGroup(String name, ImmutableGroupProperties traits, InputStream backup, Options wanted)
            throws StartException {
        declare(new GroupDeclaration(name, 0, traits, 0));
        add(name, backup, wanted);
        namedGroups.add(name);
    }

    private void declare(GroupDeclaration declared) throws StartException {
        GroupDeclaration other = declarations.putIfAbsent(declared.name(), declared);
        if (other != null && !other.equals(declared)) {
            throw refused(
                    "two backups have different groups or shards named \"" + declared.name() + "\": leave one out");
        }
    }

    private void add(String group, InputStream backup, Options wanted) throws StartException {
        options.put(group, wanted);
        if (streams.putIfAbsent(group, backup) != null) {
            throw refused("the group \"" + group + "\" is in two backups: leave one out");
        }
    }

    /**
     * Writes the new host's data directory. The cluster file is written last, so no host can start from an incomplete
     * restore.
     */
    public void run(Path path) throws IOException, StartException, StorageException {
        requireComplete();
        GroupBackupFormat.Reader first =
                new GroupBackupFormat.Reader(streams.values().iterator().next());
        BackupHeader origin = first.head();
        long id = Math.max(1, MemberIds.hostOf(origin.id()));
        GroupCatalogueCommand.Declare declare = new GroupCatalogueCommand.Declare(
                List.copyOf(declarations.values()), world.random().nextLong());
        GroupCatalogue catalogue = new GroupCatalogue();
        catalogue.follow(ConfState.ofVoters(id));
        String refusal = catalogue.apply(declare);
        if (!refusal.equals(GroupCatalogue.ACCEPTED)) {
            throw refused(refusal);
        }

        long clusterId = ClusterIds.restored(world.random().nextLong());
        List<Runnable> reports = new ArrayList<>();
        try (DataDirectory directory = DataDirectory.openForHost(world.disk(), path)) {
            directory.beginRestore();
            CompatibilityVersion required =
                    rehearsal ? CompatibilityVersion.LEVEL_10 : CompatibilityVersion.ofHosts(false);
            try (HostStorage files = openFiles(path)) {
                LogStore root = files.openLog(HostStorage.ROOT);
                Writer writer = new Writer(world, path, files, root.housekeeping(), id, revisions);
                GroupBackupFormat.Reader reader = first;
                for (Map.Entry<String, InputStream> next : streams.entrySet()) {
                    GroupMetadata group =
                            Objects.requireNonNull(catalogue.state().group(next.getKey()));
                    try {
                        Options wanted = Objects.requireNonNull(options.get(group.name()));
                        RestoredLogSummary restored = writer.restore(
                                group,
                                reader == null ? new GroupBackupFormat.Reader(next.getValue()) : reader,
                                ReleasePolicy.of(wanted.publishes(), namedGroups.contains(group.name())));
                        reports.add(() -> restored.lastEventOf(group.name(), streams.keySet())
                                .ifPresent(wanted.lastEvents()));
                        CompatibilityVersion needed = restored.required();
                        required = required.max(new CompatibilityVersion(needed.level(), false, needed.application()));
                    } catch (IOException e) {
                        throw new IOException("group \"" + group.name() + "\" cannot be restored: " + e, e);
                    }
                    reader = null;
                }
                Bytes details =
                        ConfChangeContextCodec.encode(new MemberTable.Details(origin.address(), origin.incarnation()));
                EntryId last = writer.found(root, new EntryId(0, 0), origin, details, required);
                if (rehearsal) {
                    // This entry precedes the groups, so that no host starts a replica without knowing of the
                    // rehearsal.
                    last = new EntryId(last.term(), last.index() + 1);
                    writer.commit(
                            root,
                            new Entry(
                                    last.term(),
                                    last.index(),
                                    EntryType.NORMAL,
                                    new EntryEnvelope.Rehearsal(clusterId).encode()));
                }
                byte[] command = EntryEnvelope.wrap(GroupCatalogueCommand.CODEC.encode(declare));
                writer.commit(root, new Entry(last.term(), last.index() + 1, EntryType.NORMAL, command));
                root.syncCommit();
            }
            finish(directory, origin, id, clusterId, required);
        }
        reports.forEach(Runnable::run);
    }

    /**
     * Writes a host's data directory like {@link #run}, but without the groups' data. The host takes the backups' level
     * and reserves the groups' names, so that the groups can later be restored into the running cluster.
     */
    public void runWithoutGroups(Path path) throws IOException, StartException, StorageException {
        requireGroups();
        List<BackupHeader> heads = new ArrayList<>();
        CompatibilityVersion required = rehearsal ? CompatibilityVersion.LEVEL_10 : CompatibilityVersion.PLACEMENT;
        for (InputStream stream : streams.values()) {
            GroupBackupFormat.Reader reader = new GroupBackupFormat.Reader(stream);
            RestoredLogSummary skipped = RestoredLogSummary.fill(
                    reader,
                    1,
                    table -> table,
                    (metadata, head, rest) -> rest.transferTo(OutputStream.nullOutputStream()),
                    entry -> {});
            required = required.max(new CompatibilityVersion(skipped.required().level(), false, 0));
            heads.add(reader.head());
        }
        BackupHeader origin = heads.get(0);
        long clusterId = ClusterIds.restored(world.random().nextLong());
        long id = Math.max(1, MemberIds.hostOf(origin.id()));
        try (DataDirectory directory = DataDirectory.openForHost(world.disk(), path)) {
            directory.beginRestore();
            try (HostStorage files = openFiles(path)) {
                LogStore root = files.openLog(HostStorage.ROOT);
                new Writer(world, path, files, root.housekeeping(), id, revisions)
                        .foundRoot(
                                root,
                                origin,
                                GroupCatalogueState.awaiting(id, declarations.keySet()),
                                required,
                                rehearsal ? clusterId : 0);
            }
            finish(directory, origin, id, clusterId, required);
        }
    }

    private HostStorage openFiles(Path path) throws StorageException {
        return new HostStorage(
                world.disk(),
                path,
                SharedLogOptions.of(WalOptions.DEFAULTS, world.threads().heap().maxBytes()));
    }

    private void finish(
            DataDirectory directory, BackupHeader origin, long id, long clusterId, CompatibilityVersion required)
            throws StorageException {
        directory.setAwaitsVote(false);
        directory.setFounder(false);
        directory.setClusterFile(RestoredLogSummary.clusterFile(
                        origin, clusterId, origin.clusterName(), id, ApplicationKindCompatibility.HOST)
                .withFloor(required));
    }

    private void requireGroups() throws StartException {
        if (streams.isEmpty()) {
            throw refused("the backups hold no group");
        }
    }

    private void requireComplete() throws StartException {
        requireGroups();
        if (rehearsal && options.values().stream().anyMatch(Options::publishes)) {
            throw refused("a rehearsal publishes no events: use either rehearsal() or publishing()");
        }
        if (streams.size() > GroupCatalogueState.MAX_REPLICAS) {
            throw refused(
                    "the backups hold " + streams.size() + " groups, and one host runs at most "
                            + GroupCatalogueState.MAX_REPLICAS
                            + ". Use `cluster restore --without-groups`, let enough hosts join, and restore into the running cluster");
        }
        PostRestoreRevisionEntryBuilder.requireStore(
                revisions,
                declarations.values().stream()
                        .map(declaration -> declaration.traits().kind()));
        for (GroupDeclaration declared : declarations.values()) {
            List<String> missing = new ArrayList<>(declared.groupNames());
            missing.removeAll(streams.keySet());
            if (!missing.isEmpty()) {
                throw refused("the backups lack " + missing.size() + " of the " + declared.shards() + " shards of \""
                        + declared.name() + "\", such as \"" + missing.get(0)
                        + "\". A set must be complete: add a backup"
                        + " of those shards");
            }
        }
    }

    public static StartException refused(String reason) {
        return new StartException(StartException.Kind.CONTRADICTION, reason);
    }

    /** Writes the Raft logs of the host that is being restored. */
    private record Writer(
            World world, Path path, HostStorage files, Agent housekeeping, long id, StoreRevisions revisions) {
        /** Writes the snapshot and log of one group's replica, using the data in the group's backup. */
        RestoredLogSummary restore(GroupMetadata metadata, GroupBackupFormat.Reader reader, ReleasePolicy release)
                throws IOException, StartException, StorageException {
            long key = metadata.replicas().get(0).key();
            ImmutableGroupProperties traits = metadata.traits();
            LogStore log = files.openLog(key);
            SnapshotStore snapshots = CheckpointSnapshotStore.forStreams(
                    new CheckpointDirectories(world.disk(), files.snapshotFiles(key)));
            makeRoom(log, 0);
            PostRestoreRevisionEntryBuilder small = PostRestoreRevisionEntryBuilder.ifWanted(revisions, traits.kind());
            ChecksummedLogRangeFinder agreed = new ChecksummedLogRangeFinder();
            GroupBackupFormat.EntrySink entries = entry -> commit(log, agreed.take(entry));
            RestoredGroupLogWriter group =
                    new RestoredGroupLogWriter(id, small == null ? entries : small.beforeEntries(entries));
            RestoredLogSummary.Snapshots store = RestoredLogSummary.Snapshots.of(snapshots, log);
            RestoredLogSummary restored =
                    group.fill(reader, metadata.name(), traits, small == null ? store : small.beforeSnapshot(store));
            CodecSchemaFile.writeRestored(
                    world.disk(), files.directoryOf(key), reader.head().schema());
            VerifiedLogRangeFile.ofReplica(world.disk(), files.directoryOf(key)).replace(agreed.range());
            EntryId last = found(
                    log, restored.last(), reader.head(), Bytes.EMPTY, CompatibilityVersion.ofHosts(traits.onDisk()));
            if (small != null) {
                commit(log, small.entryAfter(last, metadata.clusterId(), world.timeMillis()));
            } else {
                group.release(release, restored, metadata.name(), last, metadata.clusterId());
            }
            return restored;
        }

        /**
         * Initializes the log of the cluster's metadata group (the root group) with a snapshot that contains the given
         * list of groups.
         */
        void foundRoot(
                LogStore root,
                BackupHeader origin,
                GroupCatalogueState catalogue,
                CompatibilityVersion required,
                long rehearsal)
                throws IOException, StorageException {
            MemberTable.Details details = new MemberTable.Details(origin.address(), origin.incarnation());
            SortedMap<Long, MemberTable.Details> members = MemberIds.byId();
            members.put(id, details);
            MemberTable table = new MemberTable(members, MemberIds.sorted(List.of()), id + 1, required);
            if (rehearsal != 0) {
                table = table.withRehearsal(rehearsal);
            }
            SnapshotMetadata snapshot = new SnapshotMetadata(1, 1, ConfState.ofVoters(id));
            makeRoom(root, 0);
            RestoredLogSummary.Snapshots.of(files.snapshotFiles(HostStorage.ROOT), root)
                    .write(
                            snapshot,
                            new SnapshotHeader(table, ClientSessionTable.none(), null),
                            new ByteArrayInputStream(catalogue.encode()));
            found(root, snapshot.id(), origin, ConfChangeContextCodec.encode(details), table.required());
            root.syncCommit();
        }

        EntryId found(LogStore log, EntryId last, BackupHeader backup, Bytes details, CompatibilityVersion required)
                throws IOException, StorageException {
            return new RestoredGroupLogWriter(id, entry -> commit(log, entry))
                    .found(last, Math.max(world.timeMillis(), backup.timeMillis()), details, required);
        }

        /**
         * Appends an entry to the log and advances the commit index to it. The log store can move an entry out of
         * memory only once the entry is committed.
         */
        void commit(LogStore log, Entry entry) throws StorageException {
            makeRoom(log, entry.encodedSize());
            log.append(GROUP, new HardState(entry.term(), 0, entry.index()), List.of(entry));
        }

        private void makeRoom(LogStore log, long bytes) throws StorageException {
            while (!log.makeRoom(GROUP, bytes + SLACK_BYTES)) {
                if (housekeeping.doWork(world.clock().nanoTime()) == 0) {
                    throw new StorageException(
                            "the disk of " + path + " is full, or cannot be written: free up space, and restore again");
                }
            }
        }
    }
}
