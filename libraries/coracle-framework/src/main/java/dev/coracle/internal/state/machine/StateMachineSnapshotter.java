package dev.coracle.internal.state.machine;

import dev.coracle.StateMachine;
import dev.coracle.internal.foundation.base.GroupMemberIdentity;
import dev.coracle.internal.foundation.settings.CompatibilityVersion;
import dev.coracle.node.KeptState;
import dev.coracle.node.StorageException;
import dev.coracle.raft.Check;
import java.io.IOException;
import java.io.InputStream;
import java.util.Collection;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Writes the application's state to snapshots, after the header, and restores it from them. Methods are called on the
 * state machine's thread unless stated otherwise.
 */
public interface StateMachineSnapshotter {
    /**
     * A checkpoint of a disk-based state machine that has been captured for a snapshot. Writing it writes only the list
     * of its files, not their contents.
     */
    interface PinnedFiles extends StateMachine.PinnedState {
        /** Returns the total size of the files that were copied rather than hard-linked. */
        long copiedBytes();
    }

    /**
     * Signals that Coracle cannot write the state that was captured for a snapshot. This exception does not mean that
     * the application's state machine has failed.
     */
    final class UnavailableException extends IOException {
        private static final long serialVersionUID = 1L;

        public UnavailableException(String reason) {
            super(reason);
        }
    }

    /** Reads the part of a snapshot that precedes the application's state. */
    interface FrameworkStateReader {
        void read(InputStream data) throws IOException;
    }

    /** Returns the implementation for a state machine that writes its whole state to a stream. */
    static StateMachineSnapshotter ofStreams(StateMachine<?, ?> machine) {
        return new StateMachineSnapshotter() {
            @Override
            public StateMachine.PinnedState pin(long index, CompatibilityVersion required) {
                return machine.snapshot();
            }

            @Override
            public Optional<StateMachine.PinnedState> pinDigest(CompatibilityVersion required) {
                return Optional.of(Objects.requireNonNull(machine.snapshot(), "snapshot() returned null"));
            }

            @Override
            public void restore(long index, boolean checkpoint, InputStream data) throws IOException {
                if (checkpoint) {
                    throw new IOException(
                            "it is a checkpoint of a DiskStateMachine, and this state machine is not a DiskStateMachine");
                }
                machine.restore(data);
            }
        };
    }

    /** Initializes an empty state. Called at startup if there is no snapshot to restore. */
    default void beginEmpty() throws StorageException {}

    /** Notes that a replica on a host is founding its group. Called before the state machine's thread starts. */
    default void onFoundingOnHost() {}

    /** Returns whether the format of a snapshot depends on members that have not responded yet. Thread-safe. */
    default boolean awaitsMembers(CompatibilityVersion required) {
        return false;
    }

    /** Returns whether this replica on a host has founded its group with a state that is known to be empty. Thread-safe. */
    default boolean wasFoundedEmpty() {
        return false;
    }

    /** Returns whether {@link #pin} may be called now. If not, the snapshot is postponed. Thread-safe. */
    default boolean mayPin(CompatibilityVersion required) {
        return true;
    }

    /**
     * Captures the state at a log index for a snapshot. The snapshot will be written in a format that members with the
     * {@code required} version can read.
     */
    StateMachine.PinnedState pin(long index, CompatibilityVersion required);

    /**
     * Captures the state that is hashed to verify that all members have the same state. Returns empty if the state
     * machine provides no data for that purpose.
     */
    Optional<StateMachine.PinnedState> pinDigest(CompatibilityVersion required);

    /**
     * Replaces the state with a snapshot's data. {@code checkpoint} is true if the data was written by
     * {@link PinnedFiles}.
     */
    void restore(long index, boolean checkpoint, InputStream data) throws IOException;

    /**
     * Returns the state that {@link #keep} has kept, or null if there is none that can be trusted. Called before the
     * log is opened.
     *
     * @param skippedIndexes the entries whose commands an operator has chosen to skip
     */
    default @Nullable KeptState findKept(GroupMemberIdentity self, Collection<Long> skippedIndexes) {
        return null;
    }

    /** Passes the kept framework state to {@code reader}, and opens the application's kept state. */
    default void resume(KeptState state, FrameworkStateReader reader) throws StorageException {
        throw Check.unreachable("no state was kept");
    }

    /**
     * Keeps the application's state for the next start, if the state machine supports that. Called on the stopping
     * thread after a clean stop, once the log is closed. Does not throw.
     *
     * @param frameworkState writes the part of a snapshot that precedes the application's state
     */
    default void keep(GroupMemberIdentity self, KeptState state, StateMachine.PinnedState frameworkState) {}

    /** Returns the size of the last checkpoint. Thread-safe. */
    default long fileBytes() {
        return 0;
    }

    /**
     * Returns a description of a persistent problem, such as a corrupt file, that prevents this member from sending any
     * snapshot. Returns null if there is no such problem. Thread-safe.
     */
    default @Nullable String fault() {
        return null;
    }

    /** Closes the state machine when the member stops. Does not throw. */
    default void end() {}

    /**
     * Returns a future that completes when the state machine can no longer write to the data directory. Thread-safe.
     */
    default CompletableFuture<?> filesReleased() {
        return CompletableFuture.completedFuture(true);
    }
}
