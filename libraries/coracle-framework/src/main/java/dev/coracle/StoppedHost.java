package dev.coracle;

import dev.coracle.effects.EffectsControl;
import dev.coracle.effects.LastEvent;
import dev.coracle.internal.foundation.base.ApplicationKindCompatibility;
import dev.coracle.internal.foundation.base.GroupMemberIdentity;
import dev.coracle.internal.foundation.base.GroupNames;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.settings.CompatibilityVersion;
import dev.coracle.internal.foundation.settings.GroupTypeSettings;
import dev.coracle.internal.foundation.settings.MemberConfiguration;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.hosts.backup.HostBackupHeader;
import dev.coracle.internal.hosts.backup.HostBackupRestorer;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueState;
import dev.coracle.internal.hosts.catalogue.GroupMetadata;
import dev.coracle.internal.hosts.catalogue.ImmutableGroupProperties;
import dev.coracle.internal.hosts.directory.HostDirectoryReader;
import dev.coracle.internal.management.backup.BackupHeader;
import dev.coracle.internal.management.backup.GroupBackupFormat;
import dev.coracle.internal.state.checkpoint.CheckpointDirectories;
import dev.coracle.internal.state.checkpoint.CheckpointSnapshotStore;
import dev.coracle.internal.state.directory.ClusterIdentityFile;
import dev.coracle.internal.state.directory.DataDirectory;
import dev.coracle.internal.state.machine.EntryEnvelope;
import dev.coracle.internal.state.machine.SkippedEntryMarkerFiles;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.StorageException;
import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryId;
import dev.coracle.raft.EntryType;
import dev.coracle.wal.FileSnapshotStore;
import dev.coracle.wal.shared.ReadOnlyGroupLog;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Offline access to the data directory of a {@link RaftHost} that is not running. This class writes backups of the
 * host's groups, which needs neither a majority nor the application's classes, and creates new clusters from backups.
 * An open directory stays locked until {@link #close}, and is not modified.
 *
 * <pre>{@code
 * try (StoppedHost survivor = StoppedHost.open(directory)) {
 *     survivor.backup(out);
 * }
 * StoppedHost.restore(emptyDirectory, StoppedHost.Source.host(in));
 * }</pre>
 */
public final class StoppedHost implements AutoCloseable {
    private final World world;
    private final DataDirectory directory;
    private final HostDirectoryReader stored;

    /**
     * A backup to restore into a new cluster of hosts, together with its options. The backup's stream is not closed.
     */
    public static final class Source {
        private interface Addition {
            void to(HostBackupRestorer restore, World world, HostBackupRestorer.Options options)
                    throws IOException, StartException;
        }

        private final Addition addition;

        private Source(Addition addition) {
            this.addition = addition;
        }

        /** Returns a source for all groups in a backup of a host, with their original names and types. */
        public static Source host(InputStream backup) {
            return new Source((restore, world, options) -> restore.addHost(backup, options));
        }

        /**
         * Returns a source that restores the backup of a single group, or of a standalone {@link Raft}, as a group with
         * the given name and type. The restore calls the type's state machine factory once, only to find out whether
         * the state is kept on disk.
         */
        public static Source group(String name, GroupType<?, ?, ?> type, InputStream backup) {
            GroupNames.require("name", name);
            return new Source((restore, world, options) ->
                    restore.addGroup(name, traitsOf(type.settings(), name, world), backup, options));
        }

        /**
         * Returns a source whose restored groups publish their events and run their tasks immediately. By default, both
         * wait until {@link EffectsControl#releasePublishers} is called. An inactive copy in a backup of hosts stays
         * inactive.
         */
        public Source publishing() {
            return new Source((restore, world, options) ->
                    addition.to(restore, world, new HostBackupRestorer.Options(true, options.lastEvents())));
        }

        /**
         * Returns a source that makes the whole restored cluster a rehearsal, for testing a backup. A rehearsal runs no
         * tasks, publishes no events and takes no scheduled backups, even after restarts and on hosts that join it.
         * This also holds for groups that are created later.
         *
         * <p>{@code cluster effects --release} ends the rehearsal. In Java, call
         * {@link EffectsControl#releasePublishers} on {@link ClusterClient#effects}, and then on each group. Releasing
         * only a group resumes only that group's tasks and events.
         */
        public Source rehearsal() {
            return new Source((restore, world, options) -> {
                restore.rehearse();
                addition.to(restore, world, options);
            });
        }

        /**
         * Returns a copy of this source with a listener. For each restored group, the listener receives the last event
         * that the group emitted before the backup. Only groups that use events, messages or timers are reported. The
         * listener is called before {@code restore} returns.
         */
        public Source onLastEvent(Consumer<LastEvent> listener) {
            Objects.requireNonNull(listener, "listener");
            return new Source((restore, world, options) -> addition.to(
                    restore,
                    world,
                    new HostBackupRestorer.Options(options.publishes(), listener.andThen(options.lastEvents()))));
        }

        private static ImmutableGroupProperties traitsOf(GroupTypeSettings<?, ?, ?> type, String name, World world) {
            return new ImmutableGroupProperties(
                    type.name(),
                    type.template().kind,
                    MemberConfiguration.usesCheckpoints(
                            type.parts().apply(name, world).machine()));
        }
    }

    private StoppedHost(World world, DataDirectory directory, HostDirectoryReader stored) {
        this.world = world;
        this.directory = directory;
        this.stored = stored;
    }

    /**
     * Opens and locks a stopped host's data directory, and reads its log. Damage to a single group does not make this
     * method fail; it is reported only when that group is accessed.
     *
     * @throws StartException if the directory contains no host, or the host is running or has left its cluster
     * @throws StorageException if the shared log, or the root group that stores the list of groups, is unreadable or
     *     damaged
     */
    public static StoppedHost open(Path dataDirectory) throws StartException, StorageException {
        return open(dataDirectory, World.real());
    }

    static StoppedHost open(Path path, World world) throws StartException, StorageException {
        ClusterIdentityFile file = ClusterIdentityFile.read(world.disk(), path);
        if (file == null) {
            throw new StartException(
                    StartException.Kind.NO_DATA, path + " holds no host: there is no file " + ClusterIdentityFile.NAME);
        }
        if (!file.kind().equals(ApplicationKindCompatibility.HOST)) {
            throw new StartException(
                    StartException.Kind.REFUSED, path + " holds a single member and no host: use StoppedMember");
        }
        DataDirectory directory = DataDirectory.openForHost(world.disk(), path);
        boolean done = false;
        try {
            if (directory.member().state() == ClusterIdentityFile.State.LEFT) {
                throw new StartException(
                        StartException.Kind.REFUSED,
                        MemberIds.hostNameOf(file.id()) + " in " + path
                                + " left its cluster or was removed from it, and lacks later writes. Use another survivor");
            }
            StoppedHost host = new StoppedHost(world, directory, HostDirectoryReader.read(world.disk(), path));
            done = true;
            return host;
        } finally {
            if (!done) {
                directory.close();
            }
        }
    }

    /**
     * Creates a new cluster from backups, by writing the data directory of its first host. The new host takes over the
     * ID and cluster name of the host that wrote the first backup in {@code sources}. Start the host on this directory,
     * and let other hosts join it with empty directories.
     *
     * <p>Client sessions remain valid. Each group's first Raft term is chosen as described for
     * {@link StoppedMember#beginNewCluster}. A failed or interrupted restore is safe to retry, and no host can start
     * from the incomplete directory.
     *
     * @param dataDirectory a directory that does not exist, is empty, or was left by an unfinished restore
     * @param sources the backups. Together, they must contain each group at most once, and for each set of shards
     *     either all of its shards or none
     * @throws StartException if the directory contains other data, or the sources conflict with each other or with
     *     their group types
     * @throws IOException if a backup is unreadable or damaged
     */
    public static void restore(Path dataDirectory, Source... sources)
            throws StartException, IOException, StorageException {
        restore(dataDirectory, World.real(), sources);
    }

    static void restore(Path path, World world, Source... sources)
            throws StartException, IOException, StorageException {
        restore(path, StoreRevisions.LARGE, world, sources);
    }

    /**
     * Creates a new cluster from backups like {@link #restore(Path, Source...)}. The given policy determines the next
     * revision number of a restored key-value store.
     */
    public static void restore(Path dataDirectory, StoreRevisions revisions, Source... sources)
            throws StartException, IOException, StorageException {
        restore(dataDirectory, revisions, World.real(), sources);
    }

    static void restore(Path path, StoreRevisions revisions, World world, Source... sources)
            throws StartException, IOException, StorageException {
        HostBackupRestorer restore = new HostBackupRestorer(world, revisions);
        for (Source source : sources) {
            source.addition.to(restore, world, new HostBackupRestorer.Options(false, last -> {}));
        }
        restore.run(path);
    }

    /**
     * Creates a new cluster from a multi-group backup like {@link #restore}, but without the groups' data. Use this
     * method if the groups do not fit on one host: start all hosts, and then restore the groups with
     * {@link HostClient#restore}.
     *
     * <p>Requests to a group are refused until the group has been restored. In the meantime, a host does not create the
     * group again, even if its builder declares the group. Clients of the old cluster switch to the new cluster.
     */
    public static void restoreWithoutGroups(Path dataDirectory, InputStream backup)
            throws StartException, IOException, StorageException {
        HostBackupRestorer restore = new HostBackupRestorer(World.real(), StoreRevisions.LARGE);
        restore.addHost(backup, new HostBackupRestorer.Options(false, last -> {}));
        restore.runWithoutGroups(dataDirectory);
    }

    /** Creates a new cluster like {@link #restoreWithoutGroups}, but as a {@linkplain Source#rehearsal rehearsal}. */
    public static void rehearseWithoutGroups(Path dataDirectory, InputStream backup)
            throws StartException, IOException, StorageException {
        HostBackupRestorer restore = new HostBackupRestorer(World.real(), StoreRevisions.LARGE);
        restore.rehearse();
        restore.addHost(backup, new HostBackupRestorer.Options(false, last -> {}));
        restore.runWithoutGroups(dataDirectory);
    }

    /** Returns the ID of the host that owns this data directory. */
    public long id() {
        return stored.file().id();
    }

    /** Returns the names of the groups of which this host has a replica, such as {@code orders} and {@code carts/7}. */
    public List<String> groups() {
        return stored.groups();
    }

    /**
     * Returns the term and index of the last entry in this host's log of a group. To find the host with the most
     * up-to-date replica, compare the results of several hosts by term and then by index. Compare each group
     * separately, because a host can be ahead in one group and behind in another.
     *
     * @throws IllegalArgumentException if the group is not one of this host's {@link #groups}
     * @throws StorageException if the group's files are missing or damaged
     */
    public EntryId last(String group) throws StorageException {
        ReadOnlyGroupLog log = stored.log(group);
        return new EntryId(log.lastTerm(), log.lastIndex());
    }

    /**
     * Writes a backup of all the cluster's groups, which can be restored with {@link Source#host}. All log entries are
     * included, even uncommitted ones, as in {@link StoppedMember#beginNewCluster}.
     *
     * @param out the stream to write to, which is not closed
     * @throws StorageException if a group is damaged, or this host has no replica of it
     */
    public void backup(OutputStream out) throws IOException, StorageException {
        for (String group : stored.catalogue().groups().keySet()) {
            if (stored.metadata(group).replicaOn(id()) == null) {
                throw new StorageException(
                        stored.noSuchGroup(group) + ". Back up the directories of several hosts together");
            }
        }
        backup(groups(), out);
    }

    /**
     * Writes a backup of the named groups, which can be restored with {@link Source#host}. A restore can combine the
     * backups of several surviving hosts.
     *
     * @throws IllegalArgumentException if a group is not one of this host's {@link #groups}
     */
    public void backup(Collection<String> groups, OutputStream out) throws IOException, StorageException {
        // Check for unknown or empty groups before writing anything.
        for (String group : groups) {
            logOf(group);
        }
        HostBackupHeader.of(stored.catalogue(), groups).write(this::backupGroup, out);
    }

    /**
     * Writes one backup from the data directories of several hosts of a cluster, which can be restored with
     * {@link Source#host}. Each group is taken from the undamaged replica with the most recent log. The list of groups
     * is taken from the host with the most recent list.
     *
     * @param wanted selects the groups to include by name
     * @param out the stream to write to, which is not closed
     * @throws IllegalArgumentException if the list is empty, or the hosts belong to different clusters
     * @throws StorageException if no host has an undamaged replica of some group, in which case nothing is written
     */
    public static void backup(List<StoppedHost> hosts, Predicate<String> wanted, OutputStream out)
            throws IOException, StorageException {
        if (hosts.stream()
                        .map(host -> host.stored.file().clusterId())
                        .distinct()
                        .count()
                != 1) {
            throw new IllegalArgumentException("hosts: "
                    + hosts.stream().map(host -> host.directory.path()).toList()
                    + " must be directories of one cluster");
        }
        GroupCatalogueState catalogue = hosts.stream()
                .max(Comparator.comparingLong(
                        host -> host.stored.root().hardState().commit()))
                .orElseThrow()
                .stored
                .catalogue();
        Map<String, StoppedHost> sources = new TreeMap<>();
        for (GroupMetadata metadata : catalogue.groups().values()) {
            if (wanted.test(metadata.name())) {
                sources.put(metadata.name(), bestOf(hosts, metadata));
            }
        }
        HostBackupHeader.of(catalogue, sources.keySet())
                .write(
                        (group, target) ->
                                Objects.requireNonNull(sources.get(group)).backupGroup(group, target),
                        out);
    }

    /**
     * Checks whether this host has a replica of the given group. The cluster IDs are compared as well as the names,
     * because a host that was offline may still have an older group with the same name that has since been deleted or
     * replaced.
     */
    private boolean hasReplicaOf(GroupMetadata group) {
        GroupMetadata own = stored.catalogue().group(group.name());
        return own != null && own.clusterId() == group.clusterId() && own.replicaOn(id()) != null;
    }

    private static StoppedHost bestOf(List<StoppedHost> hosts, GroupMetadata group) throws StorageException {
        StoppedHost best = null;
        EntryId bestLast = new EntryId(0, 0);
        StringBuilder damage = new StringBuilder();
        for (StoppedHost host : hosts) {
            try {
                if (host.hasReplicaOf(group)) {
                    EntryId last = host.last(group.name());
                    if (last.term() > bestLast.term()
                            || (last.term() == bestLast.term() && last.index() > bestLast.index())) {
                        best = host;
                        bestLast = last;
                    }
                }
            } catch (StorageException e) {
                damage.append(". On ")
                        .append(MemberIds.hostNameOf(host.id()))
                        .append(": ")
                        .append(e.getMessage());
            }
        }
        if (best == null) {
            throw new StorageException("none of the directories has an intact replica of \"" + group.name()
                    + "\", which ran on the hosts " + group.hosts()
                    + ". Add a directory of one of those hosts, or leave the group out" + damage);
        }
        return best;
    }

    /**
     * Writes a backup of one group in the format of {@link Raft#backup}, which can be restored with
     * {@link Source#group} or {@link StoppedMember#restore}.
     *
     * @throws IllegalArgumentException if the group is not one of this host's {@link #groups}
     */
    public void backupGroup(String group, OutputStream out) throws IOException, StorageException {
        ReadOnlyGroupLog log = logOf(group);
        if (log.snapshot().index() == 0) {
            write(group, log, InputStream.nullInputStream(), 0, out);
            return;
        }
        SnapshotStore snapshots = CheckpointSnapshotStore.forStreams(new CheckpointDirectories(
                world.disk(), FileSnapshotStore.forReading(world.disk(), log.snapshots(), 0)));
        try (SnapshotStore.Source source = snapshots.open(0, log.snapshot().id())) {
            write(group, log, source.data(), source.size(), out);
        }
    }

    private ReadOnlyGroupLog logOf(String group) throws StorageException {
        ReadOnlyGroupLog log = stored.log(group);
        if (log.lastIndex() == 0) {
            throw new StorageException("group \"" + group + "\": its replica in " + directory.path()
                    + " has not received the group's log yet. Take it from another survivor");
        }
        return log;
    }

    /**
     * Writes the backup of one group. An extra log entry at the end records the minimum Coracle and application
     * versions that the cluster requires, because the group's own log does not contain them.
     */
    private void write(String group, ReadOnlyGroupLog log, InputStream data, long dataBytes, OutputStream out)
            throws IOException, StorageException {
        ClusterIdentityFile file = stored.file();
        GroupMetadata metadata = stored.metadata(group);
        GroupMemberIdentity identity = new GroupMemberIdentity(
                file.dialect(),
                metadata.clusterId(),
                file.clusterName(),
                metadata.traits().kind(),
                stored.replica(group).memberId(),
                file.incarnation());
        CompatibilityVersion required = stored.required()
                .max(CompatibilityVersion.ofHosts(metadata.traits().onDisk()));
        Entry last = new Entry(
                log.lastTerm(),
                log.lastIndex() + 1,
                EntryType.NORMAL,
                new EntryEnvelope.RequireVersion(required).encode());
        List<Long> skipped = new SkippedEntryMarkerFiles(world.disk(), stored.directoryOf(group)).indexes();
        GroupBackupFormat.write(
                BackupHeader.of(world.timeMillis(), identity, file.address(), log.snapshot(), dataBytes, last.index())
                        .withSchema(stored.schemaOf(world.disk(), group)),
                data,
                sink -> {
                    log.entries()
                            .read(
                                    log.snapshot().index() + 1,
                                    log.lastIndex(),
                                    entry -> pass(entry, sink.skipping(skipped)));
                    sink.accept(last);
                },
                out);
    }

    private static void pass(Entry entry, GroupBackupFormat.EntrySink sink) throws IOException {
        try {
            sink.accept(entry);
        } catch (StorageException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    /** Releases the lock on the data directory. */
    @Override
    public void close() {
        directory.close();
    }
}
