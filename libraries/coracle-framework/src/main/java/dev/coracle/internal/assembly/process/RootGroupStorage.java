package dev.coracle.internal.assembly.process;

import dev.coracle.DiskStateMachine;
import dev.coracle.InPlaceStateMachine;
import dev.coracle.LogStoreFactory;
import dev.coracle.StateMachine;
import dev.coracle.internal.foundation.settings.MemberConfiguration;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.requests.local.GroupStorage;
import dev.coracle.internal.requests.local.InitialSnapshotMarkerFile;
import dev.coracle.internal.requests.local.MemberStores;
import dev.coracle.internal.state.checkpoint.DiskStateMachineLifecycle;
import dev.coracle.internal.state.checkpoint.InPlaceStateMachineLifecycle;
import dev.coracle.internal.state.directory.ClusterIdentityFile;
import dev.coracle.internal.state.directory.CodecSchemaFile;
import dev.coracle.internal.state.directory.DataDirectory;
import dev.coracle.internal.state.directory.VerifiedLogRangeFile;
import dev.coracle.internal.state.effects.ChecksumVerificationProgressFile;
import dev.coracle.internal.state.machine.SkippedEntryMarkerFiles;
import dev.coracle.node.KeptState;
import dev.coracle.node.LogStore;
import dev.coracle.node.StorageException;
import dev.coracle.node.storage.MemoryLogStore;
import dev.coracle.node.storage.MemorySnapshotStore;
import dev.coracle.wal.FileSnapshotStore;
import dev.coracle.wal.WalLogStore;
import dev.coracle.wal.WalOptions;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The storage of a process's root group, which is the only group of a standalone member, or the group that manages a
 * cluster of hosts. Its files are stored directly in the data directory.
 */
record RootGroupStorage(
        MemberConfiguration<?, ?, ?> settings,
        World world,
        DataDirectory directory,
        CodecSchemaFile schemaFile,
        MultiGroupStartupHooks hosting)
        implements GroupStorage {
    /**
     * The capacity of an in-memory log, as a multiple of the size to which the log normally grows between snapshots.
     */
    private static final int MEMORY_CAPACITY_FACTOR = 4;

    /** Extra capacity of an in-memory log, for entries that are still being replicated. */
    private static final long IN_FLIGHT_BYTES = 64 << 20;

    private static final long MAX_BYTES = 1L << 50;

    @Override
    public MemberStores open(StateMachine<?, ?> machine, DiskStateMachineLifecycle.MemberServices member)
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
        if (settings.applied instanceof InPlaceStateMachine<?, ?> inPlace) {
            InPlaceStateMachineLifecycle lifecycle = new InPlaceStateMachineLifecycle(
                    inPlace,
                    machine,
                    world.disk(),
                    directory.path(),
                    directory::startIds,
                    member.snapshotRecords(),
                    member.log());
            return MemberStores.ofStreams(snapshots, lifecycle, () -> {
                KeptState kept = lifecycle.kept();
                return logOpener(kept == null ? snapshots : snapshots.trusting(kept.snapshot()))
                        .open();
            });
        }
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
        schemaFile.store();
        ClusterIdentityFile.State state = directory.member().state();
        if (state == ClusterIdentityFile.State.NEW) {
            // The node may vote from now on, so record in the cluster file that it is no longer new. If a later start
            // finds an empty log, it then knows that the log was lost, and refuses to start as a new node.
            directory.change(known -> known.withState(
                    known.isFirstMember() ? ClusterIdentityFile.State.MEMBER : ClusterIdentityFile.State.JOINING));
        }
        if (state == ClusterIdentityFile.State.JOINING && term == 0) {
            // This node has never run as a member. Any snapshot whose membership includes this node must therefore be
            // left over from an interrupted transfer from a leader. Delete such snapshots to make room for the next
            // transfer. Keep all other snapshots: they were already in the directory before this node tried to join,
            // and may be the last copy of some state.
            ClusterIdentityFile self = directory.member();
            stores.deleteSnapshotsNaming(self.id(), self.incarnation());
        }
    }

    @Override
    public @Nullable SkippedEntryMarkerFiles skipFiles() {
        return settings.inMemory ? null : new SkippedEntryMarkerFiles(world.disk(), directory.path());
    }

    @Override
    public @Nullable InitialSnapshotMarkerFile initialSnapshotMarker() {
        return settings.inMemory ? null : new InitialSnapshotMarkerFile(world.disk(), directory.path());
    }

    @Override
    public boolean lacksKind() {
        return directory.member().kind().isEmpty();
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
        directory.change(file -> file.withState(ClusterIdentityFile.State.LEFT));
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
    public ChecksumVerificationProgressFile agreements() {
        ClusterIdentityFile self = directory.member();
        return settings.inMemory
                ? ChecksumVerificationProgressFile.NONE
                : new VerifiedLogRangeFile(world.disk(), directory.path(), self.incarnation());
    }
}
