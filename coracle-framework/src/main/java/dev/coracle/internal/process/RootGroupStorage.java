package dev.coracle.internal.process;

import dev.coracle.DiskStateMachine;
import dev.coracle.LogStoreFactory;
import dev.coracle.StateMachine;
import dev.coracle.World;
import dev.coracle.internal.checkpoint.DiskStateMachineManager;
import dev.coracle.internal.directory.ClusterFile;
import dev.coracle.internal.directory.CodecSchemaFile;
import dev.coracle.internal.directory.DataDirectory;
import dev.coracle.internal.directory.EffectAgreementFile;
import dev.coracle.internal.effects.state.MatchedDigestStore;
import dev.coracle.internal.local.GroupStorage;
import dev.coracle.internal.local.MemberStores;
import dev.coracle.internal.settings.MemberConfiguration;
import dev.coracle.internal.state.SkippedEntryFiles;
import dev.coracle.node.LogStore;
import dev.coracle.node.MemoryLogStore;
import dev.coracle.node.MemorySnapshotStore;
import dev.coracle.node.StorageException;
import dev.coracle.wal.FileSnapshotStore;
import dev.coracle.wal.WalLogStore;
import dev.coracle.wal.WalOptions;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The storage of the root group, which uses the data directory itself. */
record RootGroupStorage(
        MemberConfiguration<?, ?, ?> settings,
        World world,
        DataDirectory directory,
        CodecSchemaFile shape,
        HostingHooks hosting)
        implements GroupStorage {
    /**
     * The capacity of an in-memory log, as a multiple of the number of log bytes that the node keeps between snapshots.
     */
    private static final int MEMORY_CAPACITY_FACTOR = 4;

    /** Extra capacity of an in-memory log, for entries that are still being replicated. */
    private static final long IN_FLIGHT_BYTES = 64 << 20;

    private static final long MAX_BYTES = 1L << 50;

    @Override
    public MemberStores open(StateMachine<?, ?> machine, DiskStateMachineManager.MemberServices member)
            throws StorageException {
        MemberStores shared = hosting.rootStores(machine);
        if (shared != null) {
            return shared;
        }
        if (settings.inMemory) {
            MemorySnapshotStore snapshots = new MemorySnapshotStore();
            long bytes = MEMORY_CAPACITY_FACTOR * (Math.min(settings.snapshotBytes, MAX_BYTES) + IN_FLIGHT_BYTES);
            return MemberStores.ofStreams(snapshots, machine, () -> new MemoryLogStore(snapshots, bytes));
        }
        FileSnapshotStore snapshots = FileSnapshotStore.open(world.disk(), directory.snapshots(), MemberStores.GROUP);
        MemberStores.LogOpener log = logOpener(snapshots);
        if (!(settings.applied instanceof DiskStateMachine<?, ?> onDisk)) {
            return MemberStores.ofStreams(snapshots, machine, log);
        }
        return MemberStores.ofCheckpoints(onDisk, world.disk(), directory.path(), snapshots, log, member);
    }

    private MemberStores.LogOpener logOpener(FileSnapshotStore snapshots) {
        LogStoreFactory factory = settings.logStore;
        if (factory == null) {
            WalOptions options = WalOptions.DEFAULTS
                    .withSegmentBytes(settings.segmentBytes)
                    .withObserver(settings.storageObserver, world.clock());
            return () -> WalLogStore.open(world.disk(), directory.log(), snapshots, options);
        }
        return () -> {
            LogStore log = factory.open(directory.log(), snapshots);
            snapshots.deleteTemporaries();
            return log;
        };
    }

    @Override
    public void markRunning(MemberStores stores, long term) throws StorageException {
        shape.store();
        ClusterFile.State state = directory.member().state();
        if (state == ClusterFile.State.NEW) {
            // Record that the node may vote from now on. If its log is later found to be empty, the log was lost, and
            // the node must not start as if it were new.
            directory.change(known ->
                    known.withState(known.isFirstMember() ? ClusterFile.State.MEMBER : ClusterFile.State.JOINING));
        }
        if (state == ClusterFile.State.JOINING && term == 0) {
            // This node has never run as a member, so any snapshot that lists it is left over from an interrupted
            // transfer from a leader. Delete those to make room for the next transfer. Keep all other snapshots,
            // because they were in the directory before and may be the last copy of some state.
            ClusterFile self = directory.member();
            stores.deleteSnapshotsNaming(self.id(), self.incarnation());
        }
    }

    @Override
    public @Nullable SkippedEntryFiles skipFiles() {
        return settings.inMemory ? null : new SkippedEntryFiles(world.disk(), directory.path());
    }

    @Override
    public boolean awaitsVote() {
        return directory.awaitsVote();
    }

    @Override
    public void markPromoted() throws StorageException {
        directory.setAwaitsVote(false);
    }

    @Override
    public void markLeft() throws StorageException {
        directory.change(file -> file.withState(ClusterFile.State.LEFT));
    }

    @Override
    public void onUndecodableData() {
        shape.onUndecodableData();
    }

    @Override
    public void keepLockedUntil(CompletableFuture<?> released) {
        directory.keepLockedUntil(released);
    }

    @Override
    public long usableBytes() {
        return directory.usableBytes();
    }

    @Override
    public MatchedDigestStore agreements() {
        ClusterFile self = directory.member();
        return settings.inMemory
                ? MatchedDigestStore.NONE
                : new EffectAgreementFile(world.disk(), directory.path(), self.incarnation());
    }
}
