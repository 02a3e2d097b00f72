package dev.coracle.internal.state;

import dev.coracle.StateMachine;
import dev.coracle.internal.settings.Version;
import dev.coracle.node.StorageException;
import java.io.IOException;
import java.io.InputStream;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** How the application's state gets into the snapshots behind their head, and back. Called on the applier thread. */
public interface MachineSnapshots {
    /** A pinned checkpoint. It writes only the list of its files. */
    interface PinnedFiles extends StateMachine.PinnedState {
        /** The size of the files that are copies and not links. */
        long copiedBytes();
    }

    /** A pinned state cannot be written, for a reason that the member gives and that is no exception of the machine. */
    final class UnavailableException extends IOException {
        private static final long serialVersionUID = 1L;

        public UnavailableException(String reason) {
            super(reason);
        }
    }

    /** For a machine that writes its whole state to a stream. */
    static MachineSnapshots ofStreams(StateMachine<?, ?> machine) {
        return new MachineSnapshots() {
            @Override
            public StateMachine.PinnedState pin(long index, Version required) {
                return machine.snapshot();
            }

            @Override
            public Optional<StateMachine.PinnedState> pinDigest(Version required) {
                return Optional.of(Objects.requireNonNull(machine.snapshot(), "snapshot() returned null"));
            }

            @Override
            public void restore(long index, boolean checkpoint, InputStream data) throws IOException {
                if (checkpoint) {
                    throw new IOException("it is a checkpoint of a DiskStateMachine, and this state machine is none");
                }
                machine.restore(data);
            }
        };
    }

    /** Called first, unless a snapshot is restored first. */
    default void beginEmpty() throws StorageException {}

    /** False postpones the next {@link #pin}. Thread-safe. */
    default boolean mayPin(Version required) {
        return true;
    }

    /** Pins the state at an index, in a format that the version which the cluster requires there can read. */
    StateMachine.PinnedState pin(long index, Version required);

    /** Pins what a verification compares; empty if the machine offers nothing. */
    Optional<StateMachine.PinnedState> pinDigest(Version required);

    /** Replaces the state. {@code checkpoint} tells whether {@link PinnedFiles} wrote the data. */
    void restore(long index, boolean checkpoint, InputStream data) throws IOException;

    /** The size of the last checkpoint. Thread-safe. */
    default long fileBytes() {
        return 0;
    }

    /** Why no snapshot can be sent, not even a new one; null if one can. Thread-safe. */
    default @Nullable String fault() {
        return null;
    }

    /** Called last. Does not throw. */
    default void end() {}

    /** Completes when the machine cannot write to the data directory any more. Thread-safe. */
    default CompletableFuture<?> filesReleased() {
        return CompletableFuture.completedFuture(true);
    }
}
