package dev.coracle.internal.hosts.replicas;

import dev.coracle.StateMachine;
import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.hosts.catalogue.GroupMetadata;
import dev.coracle.internal.hosts.catalogue.ReplicaMetadata;
import dev.coracle.internal.requests.local.GroupStorage;
import dev.coracle.internal.requests.local.InitialSnapshotMarkerFile;
import dev.coracle.internal.requests.local.MemberStores;
import dev.coracle.internal.state.checkpoint.DiskStateMachineLifecycle;
import dev.coracle.internal.state.directory.CodecSchemaFile;
import dev.coracle.internal.state.effects.ChecksumVerificationProgressFile;
import dev.coracle.internal.state.machine.SkippedEntryMarkerFiles;
import dev.coracle.node.StorageException;
import java.util.concurrent.CompletableFuture;

/**
 * The storage of a hosted replica. Each start of the replica uses a new instance. This class stores no membership
 * state, because the catalogue of groups already does.
 */
final class ReplicaStorage implements GroupStorage {
    private final HostWideReplicaStorage host;
    private final GroupMetadata group;
    private final ReplicaMetadata replica;
    private final StateMachine<?, ?> applied;
    private final CodecSchemaFile schemaFile;

    private volatile CompletableFuture<?> released = CompletableFuture.completedFuture(VoidResult.DONE);

    ReplicaStorage(
            HostWideReplicaStorage host, GroupMetadata group, ReplicaMetadata replica, StateMachine<?, ?> applied) {
        this.host = host;
        this.group = group;
        this.replica = replica;
        this.applied = applied;
        schemaFile = host.schemaFile(group.traits().type(), replica.key());
    }

    @Override
    public MemberStores open(StateMachine<?, ?> machine, DiskStateMachineLifecycle.MemberServices member)
            throws StorageException {
        return host.open(replica, group.seedOf(replica), applied, machine, member);
    }

    @Override
    public void markRunning(MemberStores stores, long term) throws StorageException {
        schemaFile.store();
        boolean wasAdded = replica.memberId() != replica.host() && group.seedOf(replica) == null;
        if (wasAdded && term == 0) {
            // This replica has never stored a term, so any snapshot is left over from a transfer that a crash
            // interrupted. The leader sends a snapshot again, which needs the disk space.
            stores.deleteSnapshots();
        }
    }

    @Override
    public SkippedEntryMarkerFiles skipFiles() {
        return host.skipFiles(replica.key());
    }

    @Override
    public InitialSnapshotMarkerFile initialSnapshotMarker() {
        return host.initialSnapshotMarker(replica.key());
    }

    /**
     * Always returns true, because every learner of a hosted group is meant to become a voter, unless it is being
     * removed.
     */
    @Override
    public boolean awaitsVote() {
        return true;
    }

    @Override
    public void markPromoted() {}

    @Override
    public void markLeft() {}

    @Override
    public CodecSchemaFile schemaFile() {
        return schemaFile;
    }

    @Override
    public void keepLockedUntil(CompletableFuture<?> filesReleased) {
        released = filesReleased;
        host.keepLockedUntil(filesReleased);
    }

    /** Returns a future that completes when the stopped replica's state machine can no longer write to its files. */
    CompletableFuture<?> released() {
        return released;
    }

    @Override
    public long usableBytes() {
        return host.usableBytes();
    }

    @Override
    public ChecksumVerificationProgressFile agreements() {
        return host.agreementsOf(replica.key());
    }
}
