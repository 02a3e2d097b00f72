package dev.coracle.internal.requests.local;

import dev.coracle.StateMachine;
import dev.coracle.internal.state.checkpoint.DiskStateMachineLifecycle;
import dev.coracle.internal.state.effects.ChecksumVerificationProgressFile;
import dev.coracle.internal.state.machine.MemberSchemaStore;
import dev.coracle.internal.state.machine.SkippedEntryMarkerFiles;
import dev.coracle.node.StorageException;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The persistent storage of one group member: its log, its snapshots, and a few flags that are not stored in the log.
 */
public interface GroupStorage {
    /**
     * Opens the snapshot store, and returns it together with a function that opens the log. Called once.
     *
     * @param machine the member's state machine. If it keeps its state on the heap, it is used to take and restore
     *     snapshots
     * @param member the services that an on-disk state machine needs; unused for an on-heap state machine
     */
    MemberStores open(StateMachine<?, ?> machine, DiskStateMachineLifecycle.MemberServices member)
            throws StorageException;

    /**
     * Records that the node is about to run and may therefore vote. Also deletes any data that an interrupted join has
     * left in the stores.
     *
     * @param term the term that the node has recovered from its log
     */
    void markRunning(MemberStores stores, long term) throws StorageException;

    /**
     * Returns the files that record which log entries were skipped instead of applied, or null for an in-memory member.
     */
    @Nullable
    SkippedEntryMarkerFiles skipFiles();

    /** Returns the marker of a founder that takes an initial snapshot, or null for an in-memory member. */
    @Nullable
    InitialSnapshotMarkerFile initialSnapshotMarker();

    /** Returns whether an old release has left no record of the kind of application that wrote the data. */
    default boolean lacksKind() {
        return false;
    }

    /** Returns whether the member has joined as a learner and still awaits its promotion to voter. */
    boolean awaitsVote();

    /** Durably records the member's promotion, after which {@link #awaitsVote} returns false. */
    void markPromoted() throws StorageException;

    /** Durably records that the member has left its group. */
    void markLeft() throws StorageException;

    /** Returns the stored schema of the member's data, which has been checked against the application. */
    MemberSchemaStore schemaFile();

    /**
     * Keeps the files locked after the member has stopped, until {@code released} completes. A hung state machine may
     * still write to the files, so no other member may open them.
     */
    void keepLockedUntil(CompletableFuture<?> released);

    /**
     * Returns the persistent record of the log entries whose effects this member has verified against the checksums in
     * the log.
     */
    ChecksumVerificationProgressFile agreements();

    /** Returns the free disk space in bytes, or -1 if unknown. May block. */
    long usableBytes();
}
