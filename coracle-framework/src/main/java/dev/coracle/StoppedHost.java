package dev.coracle;

import dev.coracle.effects.EffectsControl;
import dev.coracle.effects.LastEvent;
import dev.coracle.internal.backup.Backup;
import dev.coracle.internal.backup.BackupHead;
import dev.coracle.internal.backup.HostBackup;
import dev.coracle.internal.backup.HostRestore;
import dev.coracle.internal.base.GroupIdentity;
import dev.coracle.internal.base.Ids;
import dev.coracle.internal.base.Kinds;
import dev.coracle.internal.catalogue.CatalogueState;
import dev.coracle.internal.catalogue.GroupNames;
import dev.coracle.internal.catalogue.GroupRow;
import dev.coracle.internal.catalogue.GroupTraits;
import dev.coracle.internal.checkpoint.CheckpointStore;
import dev.coracle.internal.checkpoint.Checkpoints;
import dev.coracle.internal.directory.AgreementFile;
import dev.coracle.internal.directory.ClusterFile;
import dev.coracle.internal.directory.DataDirectory;
import dev.coracle.internal.directory.StoredHost;
import dev.coracle.internal.effects.state.AgreementStore;
import dev.coracle.internal.settings.TypeSettings;
import dev.coracle.internal.settings.Version;
import dev.coracle.internal.state.Envelope;
import dev.coracle.internal.state.SkipFiles;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.StorageException;
import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryId;
import dev.coracle.raft.EntryType;
import dev.coracle.wal.FileSnapshotStore;
import dev.coracle.wal.shared.LogContents;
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
 * The data directory of a {@link RaftHost} that does not run: backups of its groups, which need no majority and nothing of the
 * application, and the founding of a new cluster from backups. The directory is locked until this is closed, and is not changed.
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
    private final StoredHost stored;

    /** A backup that is to be restored. Its stream stays open. */
    public static final class Source {
        private interface Addition {
            void to(HostRestore restore, World world, HostRestore.Options options) throws IOException, StartException;
        }

        private final Addition addition;

        private Source(Addition addition) {
            this.addition = addition;
        }

        /** The groups in a backup of a host, with the names and types that they had. */
        public static Source host(InputStream backup) {
            return new Source((restore, world, options) -> restore.addHost(backup, options));
        }

        /**
         * A group with the state in the backup of one group, or of a single {@link Raft}. The type is asked for a state machine,
         * which is not used, to tell whether it is on disk.
         */
        public static Source group(String name, GroupType<?, ?, ?> type, InputStream backup) {
            GroupNames.require("name", name);
            return new Source((restore, world, options) ->
                    restore.addGroup(name, traitsOf(type.settings(), name, world), backup, options));
        }

        /** The same source, whose groups publish their events at once. Otherwise they wait for {@link EffectsControl#releasePublishers}. */
        public Source publishing() {
            return new Source((restore, world, options) ->
                    addition.to(restore, world, new HostRestore.Options(true, options.lastEvents())));
        }

        /** The same source, which tells the last event of each group with effects before {@code restore} returns. */
        public Source onLastEvent(Consumer<LastEvent> listener) {
            Objects.requireNonNull(listener, "listener");
            return new Source((restore, world, options) -> addition.to(
                    restore,
                    world,
                    new HostRestore.Options(options.publishes(), listener.andThen(options.lastEvents()))));
        }

        private static GroupTraits traitsOf(TypeSettings<?, ?, ?> type, String name, World world) {
            return new GroupTraits(
                    type.name(),
                    type.template().kind,
                    type.parts().apply(name, world).machine() instanceof DiskStateMachine);
        }
    }

    private StoppedHost(World world, DataDirectory directory, StoredHost stored) {
        this.world = world;
        this.directory = directory;
        this.stored = stored;
    }

    /**
     * Locks a host's directory and reads its log. A damaged group does not prevent this; it fails when it is used.
     *
     * @throws StartException if there is no host, or it has left its cluster, or it runs
     * @throws StorageException if the journal or the root group cannot be read, or is damaged
     */
    public static StoppedHost open(Path dataDirectory) throws StartException, StorageException {
        return open(dataDirectory, World.real());
    }

    /** The same in a simulated world, for example. */
    public static StoppedHost open(Path path, World world) throws StartException, StorageException {
        ClusterFile file = ClusterFile.read(world.disk(), path);
        if (file == null) {
            throw new StartException(
                    StartException.Kind.NO_DATA, path + " holds no host: there is no file " + ClusterFile.NAME);
        }
        if (!file.kind().equals(Kinds.HOST)) {
            throw new StartException(
                    StartException.Kind.REFUSED, path + " holds a single member and no host: use StoppedMember");
        }
        DataDirectory directory = DataDirectory.openForHost(world.disk(), path);
        boolean done = false;
        try {
            if (directory.member().state() == ClusterFile.State.LEFT) {
                throw new StartException(
                        StartException.Kind.REFUSED,
                        Ids.nameOf(file.id()) + " in " + path + " left its cluster or was removed from it, and has"
                                + " nothing that came later. Take another survivor");
            }
            StoppedHost host = new StoppedHost(world, directory, StoredHost.read(world.disk(), path));
            done = true;
            return host;
        } finally {
            if (!done) {
                directory.close();
            }
        }
    }

    /**
     * Begins a new cluster with the groups of some backups. Its first host is made in a directory, and has the id and the cluster's
     * name of whoever wrote the first backup. Start it there, and let others join it with empty directories. Clients' sessions go
     * on, and the first terms are chosen as by {@link StoppedMember#beginNewCluster}. A restore that failed or was killed
     * leaves nothing that starts, and can be repeated.
     *
     * @param dataDirectory missing, empty, or left by an unfinished restore
     * @param sources together they must hold each group once, and all shards of a set or none
     * @throws StartException if something is in the directory, or the sources do not fit each other or their types
     * @throws IOException if a backup cannot be read, or is damaged
     */
    public static void restore(Path dataDirectory, Source... sources)
            throws StartException, IOException, StorageException {
        restore(dataDirectory, World.real(), sources);
    }

    /** The same in a simulated world, for example. */
    public static void restore(Path path, World world, Source... sources)
            throws StartException, IOException, StorageException {
        restore(path, StoreRevisions.LARGE, world, sources);
    }

    /** The same for hosts with a store, with a choice of where its revisions go on. */
    public static void restore(Path dataDirectory, StoreRevisions revisions, Source... sources)
            throws StartException, IOException, StorageException {
        restore(dataDirectory, revisions, World.real(), sources);
    }

    /** The same with all choices. */
    public static void restore(Path path, StoreRevisions revisions, World world, Source... sources)
            throws StartException, IOException, StorageException {
        HostRestore restore = new HostRestore(world, revisions);
        for (Source source : sources) {
            source.addition.to(restore, world, new HostRestore.Options(false, last -> {}));
        }
        restore.run(path);
    }

    /**
     * Begins a new cluster like {@link #restore}, but leaves the groups of a backup of hosts to {@link HostClient#restore}, for when
     * they do not fit on one host. Until then no declaration creates them, and their requests are refused. The old cluster's clients follow.
     */
    public static void restoreWithoutGroups(Path dataDirectory, InputStream backup)
            throws StartException, IOException, StorageException {
        HostRestore restore = new HostRestore(World.real(), StoreRevisions.LARGE);
        restore.addHost(backup, new HostRestore.Options(false, last -> {}));
        restore.runWithoutGroups(dataDirectory);
    }

    /** The host's id. */
    public long id() {
        return stored.file().id();
    }

    /** The names of the groups that the host has a replica of, such as {@code orders} and {@code carts/7}. */
    public List<String> groups() {
        return stored.groups();
    }

    /**
     * The last entry of a group's log here. Compare those of several survivors as {@link StoppedMember#last} describes, for
     * each group: one host may be ahead in one group and behind in another.
     *
     * @throws IllegalArgumentException if it is not among the {@link #groups}
     * @throws StorageException if the group's files are missing or damaged
     */
    public EntryId last(String group) throws StorageException {
        LogContents log = stored.log(group);
        return new EntryId(log.lastTerm(), log.lastIndex());
    }

    /**
     * Writes all groups of the cluster, for {@link Source#host}. Everything in their logs counts, as for {@link
     * StoppedMember#beginNewCluster}.
     *
     * @param out stays open
     * @throws StorageException if a group is damaged, or has not reached this host yet
     */
    public void backup(OutputStream out) throws IOException, StorageException {
        for (String group : stored.catalogue().groups().keySet()) {
            if (stored.row(group).replicaOn(id()) == null) {
                throw new StorageException(
                        stored.noSuchGroup(group) + ". Back up the directories of several hosts together");
            }
        }
        backup(groups(), out);
    }

    /**
     * Writes some groups, for {@link Source#host}. A restore can combine the backups of several survivors.
     *
     * @throws IllegalArgumentException if one is not among the {@link #groups}
     */
    public void backup(Collection<String> groups, OutputStream out) throws IOException, StorageException {
        // Fails for an unknown or empty group before anything is written.
        for (String group : groups) {
            logOf(group);
        }
        HostBackup.of(stored.catalogue(), groups).write(this::backupGroup, out);
    }

    /**
     * Writes all groups from the directories of several hosts of one cluster, for {@link Source#host}. Each group comes from the sound
     * replica with the most recent log, and the list of groups from the host that knows the most recent one.
     *
     * @param wanted chooses the groups by their names
     * @param out stays open
     * @throws IllegalArgumentException if there is no host, or they are of different clusters
     * @throws StorageException if none of them has a sound replica of some group. Nothing is written then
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
        CatalogueState catalogue = hosts.stream()
                .max(Comparator.comparingLong(
                        host -> host.stored.root().hardState().commit()))
                .orElseThrow()
                .stored
                .catalogue();
        Map<String, StoppedHost> sources = new TreeMap<>();
        for (GroupRow row : catalogue.groups().values()) {
            if (wanted.test(row.name())) {
                sources.put(row.name(), bestOf(hosts, row));
            }
        }
        HostBackup.of(catalogue, sources.keySet())
                .write(
                        (group, target) -> Objects.requireNonNull(sources.get(group))
                                .backupGroup(
                                        group, agreedBy(hosts, Objects.requireNonNull(catalogue.group(group))), target),
                        out);
    }

    /** The replica that has differed last decides, since the most recent log may be that of a changed leader. */
    private static AgreementStore.Range agreedBy(List<StoppedHost> hosts, GroupRow group) {
        return hosts.stream()
                .filter(host -> host.hasReplicaOf(group))
                .map(host -> host.agreedIn(group.name()))
                .max(Comparator.comparingLong(AgreementStore.Range::after)
                        .thenComparingLong(AgreementStore.Range::last))
                .orElseThrow();
    }

    private AgreementStore.Range agreedIn(String group) {
        return AgreementFile.ofReplica(world.disk(), stored.directoryOf(group)).read();
    }

    /** A host that was away may have a deleted or replaced group of that name. */
    private boolean hasReplicaOf(GroupRow group) {
        GroupRow own = stored.catalogue().group(group.name());
        return own != null && own.clusterId() == group.clusterId() && own.replicaOn(id()) != null;
    }

    private static StoppedHost bestOf(List<StoppedHost> hosts, GroupRow group) throws StorageException {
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
                        .append(Ids.nameOf(host.id()))
                        .append(": ")
                        .append(e.getMessage());
            }
        }
        if (best == null) {
            throw new StorageException(
                    "none of the directories has a sound replica of \"" + group.name() + "\", which ran on the hosts "
                            + group.hosts() + ". Add one of theirs, or leave the group out" + damage);
        }
        return best;
    }

    /**
     * Writes one group in the format of {@link Raft#backup}, for {@link Source#group} or {@link StoppedMember#restore}.
     *
     * @throws IllegalArgumentException if it is not among the {@link #groups}
     */
    public void backupGroup(String group, OutputStream out) throws IOException, StorageException {
        backupGroup(group, agreedIn(group), out);
    }

    private void backupGroup(String group, AgreementStore.Range agreed, OutputStream out)
            throws IOException, StorageException {
        LogContents log = logOf(group);
        if (log.snapshot().index() == 0) {
            write(group, log, agreed, InputStream.nullInputStream(), 0, out);
            return;
        }
        SnapshotStore snapshots = CheckpointStore.forStreams(
                new Checkpoints(world.disk(), FileSnapshotStore.forReading(world.disk(), log.snapshots(), 0)));
        try (SnapshotStore.Source source = snapshots.open(0, log.snapshot().id())) {
            write(group, log, agreed, source.data(), source.size(), out);
        }
    }

    private LogContents logOf(String group) throws StorageException {
        LogContents log = stored.log(group);
        if (log.lastIndex() == 0) {
            throw new StorageException("group \"" + group + "\": its replica in " + directory.path()
                    + " has not received the group's log yet. Take it from another survivor");
        }
        return log;
    }

    /** Ends the log with an entry that requires the hosts' version, which the group's own entries do not record. */
    private void write(
            String group,
            LogContents log,
            AgreementStore.Range agreed,
            InputStream data,
            long dataBytes,
            OutputStream out)
            throws IOException, StorageException {
        ClusterFile file = stored.file();
        GroupRow row = stored.row(group);
        GroupIdentity identity = new GroupIdentity(
                file.dialect(),
                row.clusterId(),
                file.clusterName(),
                row.traits().kind(),
                stored.replica(group).memberId(),
                file.incarnation());
        Version required = stored.required().max(Version.ofHosts(row.traits().onDisk()));
        Entry last = new Entry(
                log.lastTerm(), log.lastIndex() + 1, EntryType.NORMAL, new Envelope.RequireVersion(required).encode());
        List<Long> skipped = new SkipFiles(world.disk(), stored.directoryOf(group)).indexes();
        Backup.write(
                BackupHead.of(world.timeMillis(), identity, file.address(), log.snapshot(), dataBytes, last.index()),
                data,
                sink -> {
                    log.entries()
                            .read(
                                    log.snapshot().index() + 1,
                                    log.lastIndex(),
                                    entry -> pass(entry, sink.skipping(skipped).agreeing(agreed)));
                    sink.accept(last);
                },
                out);
    }

    private static void pass(Entry entry, Backup.EntrySink sink) throws IOException {
        try {
            sink.accept(entry);
        } catch (StorageException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    /** Unlocks the directory. */
    @Override
    public void close() {
        directory.close();
    }
}
