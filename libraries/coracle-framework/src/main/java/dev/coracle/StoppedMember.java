package dev.coracle;

import dev.coracle.codec.Dialect;
import dev.coracle.effects.EffectsControl;
import dev.coracle.effects.LastEvent;
import dev.coracle.internal.foundation.base.ApplicationKindCompatibility;
import dev.coracle.internal.foundation.base.FrameworkLogging;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.settings.CompatibilityVersion;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.management.backup.BackupHeader;
import dev.coracle.internal.management.backup.ChecksummedLogRangeFinder;
import dev.coracle.internal.management.backup.GroupBackupFormat;
import dev.coracle.internal.management.backup.PostRestoreRevisionEntryBuilder;
import dev.coracle.internal.management.backup.RestoredLogSummary;
import dev.coracle.internal.management.backup.RestoredTerms;
import dev.coracle.internal.state.checkpoint.CheckpointDirectories;
import dev.coracle.internal.state.checkpoint.CheckpointSnapshotStore;
import dev.coracle.internal.state.directory.ClusterIdentityFile;
import dev.coracle.internal.state.directory.ClusterIds;
import dev.coracle.internal.state.directory.CodecSchemaFile;
import dev.coracle.internal.state.directory.DataDirectory;
import dev.coracle.internal.state.directory.MembershipLogReplayer;
import dev.coracle.internal.state.directory.VerifiedLogRangeFile;
import dev.coracle.internal.state.effects.EffectLogEntry;
import dev.coracle.internal.state.effects.LastEventIdFinder;
import dev.coracle.internal.state.machine.ConfChangeContextCodec;
import dev.coracle.internal.state.machine.CoracleLogFormat;
import dev.coracle.internal.state.machine.EntryEnvelope;
import dev.coracle.internal.state.machine.LogFormat;
import dev.coracle.internal.state.machine.MemberTable;
import dev.coracle.internal.state.machine.SkippedEntryMarkerFiles;
import dev.coracle.internal.state.machine.SnapshotHeader;
import dev.coracle.node.Disk;
import dev.coracle.node.LogStore;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.StorageException;
import dev.coracle.raft.Bytes;
import dev.coracle.raft.ConfChangeV2;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryId;
import dev.coracle.raft.EntryType;
import dev.coracle.raft.HardState;
import dev.coracle.raft.SnapshotMetadata;
import dev.coracle.wal.FileSnapshotStore;
import dev.coracle.wal.WalLogStore;
import dev.coracle.wal.WalOptions;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Offline access to the data directory of a member that is not running. This class inspects the directory, writes and
 * restores backups, and recovers a cluster that has permanently lost its majority. It does not need the application's
 * classes. An open directory stays locked until it is closed.
 *
 * <pre>{@code
 * try (StoppedMember survivor = StoppedMember.open(directory)) {
 *     survivor.beginNewCluster();
 * }
 * }</pre>
 */
public final class StoppedMember implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(FrameworkLogging.NAME);

    private static final long GROUP = 0;
    private static final int PAGE_BYTES = 1 << 20;

    /** An upper bound on the size of one membership change entry, including the member's address. */
    private static final int CHANGE_BYTES = 4 << 10;

    private final World world;
    private final DataDirectory directory;
    private final ClusterIdentityFile file;
    private final SnapshotStore snapshots;
    private final LogStore log;
    private final LogStore.Recovered recovered;
    private final MembershipLogReplayer members;
    private EntryId last;

    private StoppedMember(
            World world, DataDirectory directory, ClusterIdentityFile file, FileSnapshotStore snapshots, LogStore log)
            throws IOException, StorageException {
        this.world = world;
        this.directory = directory;
        this.file = file;
        this.snapshots = streams(world, snapshots);
        this.log = log;
        recovered = log.recover(GROUP);
        LogFormat format = CoracleLogFormat.INSTANCE;
        members = new MembershipLogReplayer(
                recovered.snapshot(), format.initialConfiguration(file.firstMembers()), format.changes(), LOG::warn);
        List<EntryId> terms = recovered.terms();
        last = new EntryId(terms.get(terms.size() - 1).term(), recovered.lastIndex());
        forEachEntry(members::apply);
    }

    /**
     * Wraps a snapshot store so that, for a disk-based state machine, the data stream of each snapshot also contains
     * the files of the snapshot's checkpoint.
     */
    private static SnapshotStore streams(World world, FileSnapshotStore snapshots) {
        return CheckpointSnapshotStore.forStreams(new CheckpointDirectories(world.disk(), snapshots));
    }

    /** Passes each log entry after the snapshot to the sink, reading one page at a time. */
    private void forEachEntry(GroupBackupFormat.EntrySink sink) throws IOException, StorageException {
        for (long next = recovered.snapshot().index() + 1; next <= last.index(); ) {
            List<Entry> page = log.read(GROUP, next, last.index() + 1, PAGE_BYTES);
            if (page.isEmpty()) {
                throw new StorageException("entry " + next + " in " + directory.path() + " cannot be read");
            }
            for (Entry entry : page) {
                sink.accept(entry);
            }
            next += page.size();
        }
    }

    /**
     * Opens and locks a stopped member's data directory, and reads its log.
     *
     * @throws StartException if the directory contains no member, or the member is running, has left its cluster, is a
     *     host, or does not use the native protocol
     * @throws StorageException if the files are unreadable or damaged
     */
    public static StoppedMember open(Path dataDirectory) throws StartException, StorageException {
        return open(dataDirectory, null, World.real());
    }

    /**
     * Opens a stopped member's data directory like {@link #open(Path)}, for a member that uses a custom
     * {@link RaftBuilder#logStore}.
     */
    public static StoppedMember open(Path dataDirectory, LogStoreFactory logStore)
            throws StartException, StorageException {
        return open(dataDirectory, logStore, World.real());
    }

    static StoppedMember open(Path path, @Nullable LogStoreFactory logStore, World world)
            throws StartException, StorageException {
        Disk disk = world.disk();
        if (ClusterIdentityFile.read(disk, path) == null) {
            throw new StartException(
                    StartException.Kind.NO_DATA,
                    path + " holds no member: there is no file " + ClusterIdentityFile.NAME);
        }
        DataDirectory directory = lock(disk, path, logStore);
        LogStore log = null;
        boolean done = false;
        try {
            ClusterIdentityFile file = directory.member();
            requireSurvivor(directory, file);
            FileSnapshotStore snapshots = FileSnapshotStore.open(disk, directory.snapshots(), GROUP);
            log = openLog(disk, directory, snapshots, logStore);
            StoppedMember member = new StoppedMember(world, directory, file, snapshots, log);
            done = true;
            return member;
        } catch (IOException e) {
            throw ClusterIdentityFile.ioFailure("read", path, e);
        } finally {
            if (!done) {
                close(log, directory);
            }
        }
    }

    /**
     * Restores a {@linkplain Raft#backup backup} into an empty directory, as the first member of a new cluster. The
     * member gets the ID of the member that wrote the backup. Start it on this directory, and let other members join it
     * with empty directories.
     *
     * <p>Client sessions remain valid, and the first term is chosen as described for {@link #beginNewCluster}. A failed
     * or interrupted restore is safe to retry. To find out which events were restored, open the directory and call
     * {@link #lastEvent}.
     *
     * @param backup the stream to read, which is not closed
     * @param dataDirectory a directory that does not exist, is empty, or was left by an unfinished restore
     * @throws StartException if the directory contains other data
     * @throws IOException if the backup is unreadable or damaged
     */
    public static void restore(InputStream backup, Path dataDirectory)
            throws StartException, IOException, StorageException {
        restore(backup, dataDirectory, null, World.real());
    }

    /**
     * Restores a key-value store's backup into an empty directory like {@link #restore(InputStream, Path)}. The given
     * policy determines the store's next revision number.
     */
    public static void restore(InputStream backup, Path dataDirectory, StoreRevisions revisions)
            throws StartException, IOException, StorageException {
        restore(backup, dataDirectory, revisions, null, World.real());
    }

    /**
     * Restores a backup into an empty directory like {@link #restore(InputStream, Path)}, for a member that uses a
     * custom {@link RaftBuilder#logStore}.
     */
    public static void restore(InputStream backup, Path dataDirectory, LogStoreFactory logStore)
            throws StartException, IOException, StorageException {
        restore(backup, dataDirectory, logStore, World.real());
    }

    static void restore(InputStream backup, Path path, @Nullable LogStoreFactory logStore, World world)
            throws StartException, IOException, StorageException {
        restore(backup, path, StoreRevisions.LARGE, logStore, world);
    }

    static void restore(
            InputStream backup, Path path, StoreRevisions revisions, @Nullable LogStoreFactory logStore, World world)
            throws StartException, IOException, StorageException {
        GroupBackupFormat.Reader reader = new GroupBackupFormat.Reader(backup);
        try (DataDirectory directory = lock(world.disk(), path, logStore)) {
            directory.beginRestore();
            FileSnapshotStore snapshots = FileSnapshotStore.open(world.disk(), directory.snapshots(), GROUP);
            ChecksummedLogRangeFinder agreed = new ChecksummedLogRangeFinder();
            CompatibilityVersion required;
            try (LogStore log = openLog(world.disk(), directory, snapshots, logStore)) {
                required = fill(log, streams(world, snapshots), reader, agreed);
            }
            BackupHeader head = reader.head();
            ClusterIdentityFile file = RestoredLogSummary.clusterFile(
                            head, newClusterId(world), head.clusterName(), head.id(), head.kind())
                    .withFloor(required);
            try (LogStore log = openLog(world.disk(), directory, snapshots, logStore)) {
                StoppedMember member = new StoppedMember(world, directory, file, snapshots, log);
                List<Entry> entries = member.prepareChanges(Math.max(world.timeMillis(), head.timeMillis()));
                member.maybeAddJump(entries, revisions, file.clusterId());
                member.commit(entries);
                member.agreements().replace(agreed.range());
            }
            CodecSchemaFile.writeRestored(world.disk(), directory.path(), head.schema());
            // Write the cluster identity file last, because its presence marks the restore as complete. Without that
            // file, no member can start from this directory, and the restore can be retried.
            directory.setAwaitsVote(false);
            directory.setFounder(false);
            directory.setClusterFile(file);
        }
    }

    /**
     * Writes a backup's snapshot and log entries to storage. Returns the minimum Coracle and application versions that
     * a member must have in order to start from the restored data.
     */
    private static CompatibilityVersion fill(
            LogStore log, SnapshotStore snapshots, GroupBackupFormat.Reader reader, ChecksummedLogRangeFinder agreed)
            throws IOException, StorageException {
        log.recover(GROUP);
        long id = reader.head().id();
        RestoredLogSummary restored = RestoredLogSummary.fill(
                reader,
                id,
                table -> table.withConfiguration(ConfState.ofVoters(id), MemberIds.byId()),
                RestoredLogSummary.Snapshots.of(snapshots, log),
                entry -> log.append(GROUP, HardState.EMPTY, List.of(agreed.take(entry))));
        log.append(
                GROUP, new HardState(restored.last().term(), 0, restored.last().index()), List.of());
        log.sync();
        return restored.required();
    }

    private static DataDirectory lock(Disk disk, Path path, @Nullable LogStoreFactory logStore)
            throws StartException, StorageException {
        return logStore == null ? DataDirectory.open(disk, path) : DataDirectory.openWithOtherLog(disk, path);
    }

    private static LogStore openLog(
            Disk disk, DataDirectory directory, FileSnapshotStore snapshots, @Nullable LogStoreFactory logStore)
            throws StorageException {
        return logStore == null
                ? WalLogStore.open(disk, directory.log(), snapshots, WalOptions.DEFAULTS)
                : logStore.open(directory.log(), snapshots);
    }

    private static void requireSurvivor(DataDirectory directory, ClusterIdentityFile file)
            throws StartException, StorageException {
        String fault = null;
        if (file.dialect() != Dialect.NATIVE) {
            fault = "belongs to a cluster that speaks " + ClusterIdentityFile.dialectText(file.dialect())
                    + ", whose members carry no cluster ID, so old members could not be kept out";
        } else if (file.kind().equals(ApplicationKindCompatibility.HOST)) {
            fault =
                    "is a RaftHost with many groups: write a backup with `cluster backup --from DIR` or StoppedHost, and restore that";
        } else if (file.state() == ClusterIdentityFile.State.LEFT) {
            fault = "left its cluster or was removed from it, and lacks later writes. Use another survivor";
        } else if (!directory.holdsLog()) {
            fault = directory.holdsAnyLog()
                    ? "uses a different log store than the one specified"
                    : "has no log: it never took part in its cluster";
        }
        if (fault != null) {
            throw new StartException(
                    StartException.Kind.REFUSED, MemberIds.nameOf(file.id()) + " in " + directory.path() + " " + fault);
        }
    }

    /** Returns the ID of the member that owns this data directory. */
    public long id() {
        return file.id();
    }

    /** Returns the {@code host:port} address that the member last used. */
    public String address() {
        return file.address();
    }

    /**
     * Returns the term and index of the last entry in the member's log. Of two members, the one with the higher term is
     * more up to date; if the terms are equal, the one with the higher index is.
     */
    public EntryId last() {
        return last;
    }

    /**
     * Returns the log position up to which this member's data contains emitted events, or an empty optional if the
     * application uses no events, messages or timers. After a restore or recovery, call this method before starting the
     * member to find out which events were preserved.
     */
    public Optional<LastEvent> lastEvent() throws StorageException {
        LastEventIdFinder reader = new LastEventIdFinder();
        EntryId snapshot = recovered.snapshot().id();
        try {
            if (snapshot.index() > 0) {
                try (SnapshotStore.Source source = snapshots.open(GROUP, snapshot)) {
                    InputStream data = source.data();
                    reader.readSnapshot(snapshot, SnapshotHeader.read(data), data);
                }
            }
            forEachEntry(reader::readEntry);
        } catch (IOException e) {
            throw ClusterIdentityFile.ioFailure("read", directory.path(), e);
        }
        return reader.lastEvent(recovered.hardState().commit());
    }

    /** Returns the IDs of the cluster's members as of the last entry in the log. */
    public List<Long> members() {
        return ids(members.state());
    }

    private static List<Long> ids(ConfState configuration) {
        return List.copyOf(MemberIds.allOf(configuration));
    }

    /**
     * Writes a backup of the member's latest snapshot and all later log entries, which can be restored with
     * {@link #restore}.
     *
     * @param out the stream to write to, which is not closed
     * @throws IOException if writing fails or the snapshot is damaged
     */
    public void backup(OutputStream out) throws IOException, StorageException {
        SnapshotMetadata snapshot = recovered.snapshot();
        if (snapshot.index() == 0) {
            write(InputStream.nullInputStream(), 0, out);
            return;
        }
        try (SnapshotStore.Source source = snapshots.open(GROUP, snapshot.id())) {
            write(source.data(), source.size(), out);
        }
    }

    private void write(InputStream data, long dataBytes, OutputStream out) throws IOException, StorageException {
        List<Long> skipped = new SkippedEntryMarkerFiles(world.disk(), directory.path()).indexes();
        GroupBackupFormat.write(
                BackupHeader.of(
                                world.timeMillis(),
                                file.identity(),
                                file.address(),
                                recovered.snapshot(),
                                dataBytes,
                                last.index())
                        .withSchema(CodecSchemaFile.readStopped(world.disk(), directory.path())),
                data,
                sink -> forEachEntry(sink.skipping(skipped)),
                out);
    }

    private VerifiedLogRangeFile agreements() {
        return new VerifiedLogRangeFile(world.disk(), directory.path(), file.incarnation());
    }

    /**
     * Recovers from the permanent loss of a majority, by making this member the only member of a new cluster that keeps
     * all its data. The member may be a learner. Afterward, start the member as usual, and let other members join it
     * with empty directories. If this method fails, it is safe to retry.
     *
     * <p>All entries in the log become committed, including those that were never acknowledged. <b>Acknowledged
     * commands that never reached this member are lost.</b> The new cluster has a new ID, so members of the old cluster
     * can neither join nor outvote it.
     *
     * <p>The new cluster's first term is the current time in milliseconds since the epoch, and is always well above the
     * stored term. It is therefore higher than the old cluster's terms. This can fail only if the old cluster also took
     * a term from a clock, in a restore or recovery after this data was written, and that clock showed a later time
     * than this machine's clock shows now.
     */
    public void beginNewCluster() throws StorageException {
        beginCluster(prepareChanges(world.timeMillis()), newClusterId(world));
    }

    /**
     * Makes this member the only member of a new cluster like {@link #beginNewCluster()}. If the member runs a
     * key-value store, the given policy determines the store's next revision number.
     *
     * @throws StartException if the policy cannot be used for this data, in which case nothing is changed
     */
    public void beginNewCluster(StoreRevisions revisions) throws StartException, StorageException {
        List<Entry> entries = prepareChanges(world.timeMillis());
        long clusterId = newClusterId(world);
        try {
            maybeAddJump(entries, revisions, clusterId);
        } catch (IOException e) {
            throw ClusterIdentityFile.ioFailure("read", directory.path(), e);
        }
        beginCluster(entries, clusterId);
    }

    /**
     * Allows the restored or recovered cluster in this directory to publish its events as soon as it starts. By
     * default, publishing is suspended after a restore or recovery. This is the offline equivalent of
     * {@link EffectsControl#releasePublishers}.
     *
     * @throws StartException if this member is not the only member of its cluster
     */
    public void releasePublishers() throws StartException, StorageException {
        if (!members().equals(List.of(id()))) {
            throw new StartException(
                    StartException.Kind.REFUSED,
                    directory.path() + " has the members " + members()
                            + "; start them, and release the publishers with `cluster effects --release`");
        }
        ClusterIdentityFile current = directory.member();
        if (current.floor().covers(CompatibilityVersion.EFFECTS)) {
            long term = Math.max(recovered.hardState().term(), last.term()) + 1;
            commit(List.of(new Entry(
                    term,
                    last.index() + 1,
                    EntryType.NORMAL,
                    new EffectLogEntry.Release(current.clusterId()).encode())));
        }
    }

    /**
     * Makes the cluster that was just restored into this directory a rehearsal, for testing a backup. A rehearsal takes
     * no scheduled backups until {@link EffectsControl#releasePublishers} is called on the running cluster.
     *
     * @throws StartException if this member is not the only member of a restored cluster
     */
    public void beginRehearsal() throws StartException, StorageException {
        ClusterIdentityFile current = directory.member();
        if (!ClusterIds.isRestored(current.clusterId()) || !members().equals(List.of(id()))) {
            throw new StartException(
                    StartException.Kind.REFUSED,
                    directory.path() + " is not the only member of a restored cluster; restore a backup first");
        }
        directory.setClusterFile(current.withFloor(current.floor().max(CompatibilityVersion.LEVEL_10)));
        long term = Math.max(recovered.hardState().term(), last.term()) + 1;
        commit(List.of(
                new Entry(
                        term,
                        last.index() + 1,
                        EntryType.NORMAL,
                        new EntryEnvelope.RequireVersion(CompatibilityVersion.LEVEL_10).encode()),
                new Entry(
                        term,
                        last.index() + 2,
                        EntryType.NORMAL,
                        new EntryEnvelope.Rehearsal(current.clusterId()).encode())));
    }

    private void maybeAddJump(List<Entry> entries, StoreRevisions revisions, long clusterId)
            throws StartException, IOException, StorageException {
        if (revisions == StoreRevisions.SMALL) {
            PostRestoreRevisionEntryBuilder small = new PostRestoreRevisionEntryBuilder(file.kind());
            small.readSnapshot(snapshots, recovered.snapshot());
            forEachEntry(small::readEntry);
            entries.add(small.entryAfter(entries.get(entries.size() - 1).id(), clusterId, world.timeMillis()));
        }
    }

    private void beginCluster(List<Entry> entries, long clusterId) throws StorageException {
        agreements().beforeRecovery(last.index());
        // Write the new cluster ID before committing the entries that remove the other members. If the process crashes
        // between the two steps, the member merely waits for a majority. With the opposite order, a crash would let the
        // member become leader under the old cluster's ID.
        directory.setClusterFile(file.inNewCluster(clusterId));
        directory.setAwaitsVote(false);
        directory.setFounder(false);
        commit(entries);
    }

    /**
     * Creates the log entries that remove all other members, and reserves log space for them. The entries have the new
     * cluster's first term.
     */
    private List<Entry> prepareChanges(long nowMillis) throws StorageException {
        long term = RestoredTerms.firstTerm(Math.max(recovered.hardState().term(), last.term()), nowMillis);
        List<Entry> entries = new ArrayList<>();
        Bytes details = ConfChangeContextCodec.encode(new MemberTable.Details(file.address(), file.incarnation()));
        for (ConfChangeV2 change : members.changesToKeepOnly(file.id(), details)) {
            byte[] data = CoracleLogFormat.INSTANCE.changes().encode(change);
            entries.add(new Entry(term, last.index() + 1 + entries.size(), EntryType.CONF_CHANGE_V2, data));
        }
        if (!log.makeRoom(GROUP, (long) CHANGE_BYTES * (entries.size() + 1))) {
            throw new StorageException("the disk of " + directory.path() + " is full: free up space, and try again");
        }
        return entries;
    }

    private void commit(List<Entry> entries) throws StorageException {
        long term = entries.get(0).term();
        log.append(GROUP, new HardState(term, 0, last.index() + entries.size()), entries);
        log.sync();
        for (Entry entry : entries) {
            members.apply(entry);
        }
        last = new EntryId(term, last.index() + entries.size());
    }

    private static long newClusterId(World world) {
        return ClusterIds.restored(world.random().nextLong());
    }

    @Override
    public void close() throws StorageException {
        close(log, directory);
    }

    private static void close(@Nullable LogStore log, DataDirectory directory) throws StorageException {
        try (directory) {
            if (log != null) {
                log.close();
            }
        }
    }
}
