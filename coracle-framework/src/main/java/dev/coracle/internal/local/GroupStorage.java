package dev.coracle.internal.local;

import dev.coracle.StateMachine;
import dev.coracle.internal.checkpoint.DiskMachine;
import dev.coracle.internal.effects.state.AgreementStore;
import dev.coracle.internal.state.SkipFiles;
import dev.coracle.node.StorageException;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** What a member of a group keeps on disk: its log and snapshots, and a few facts that the log does not hold. */
public interface GroupStorage {
    /**
     * Opens the snapshots, and prepares the log. Called once.
     *
     * @param machine takes and restores snapshots, unless the member's machine is on disk
     * @param member used only if it is
     */
    Stores open(StateMachine<?, ?> machine, DiskMachine.Surroundings member) throws StorageException;

    /**
     * Records that the node is about to run, and so may vote. Deletes what an interrupted join has left in the stores.
     *
     * @param term the term that the node has recovered from its log
     */
    void markRunning(Stores stores, long term) throws StorageException;

    /** Null for a member in memory. */
    @Nullable
    SkipFiles skipFiles();

    /** Whether the member has joined as a learner that is to become a voter. */
    boolean awaitsVote();

    /** Durably ends {@link #awaitsVote}. */
    void markPromoted() throws StorageException;

    /** Durably records that the member has left its group. */
    void markLeft() throws StorageException;

    /** Called if the application's codecs could not read an entry or a snapshot. */
    void onUndecodableData();

    /** Keeps other members from the files after the stop, since a state machine that hangs may still write to them. */
    void keepLockedUntil(CompletableFuture<?> released);

    /** Where the member notes that its effects have agreed with the log. */
    AgreementStore agreements();

    /** The free space, or -1 if unknown. May block. */
    long usableBytes();
}
