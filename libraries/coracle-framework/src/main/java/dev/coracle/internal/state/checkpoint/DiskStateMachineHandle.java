package dev.coracle.internal.state.checkpoint;

import dev.coracle.DiskStateMachine;
import dev.coracle.StateMachine;
import dev.coracle.internal.foundation.application.ApplicationCodeInvoker;
import dev.coracle.internal.foundation.base.MemberLogger;
import dev.coracle.internal.foundation.records.RecordCodecScope;
import dev.coracle.node.StorageException;
import dev.coracle.node.text.LogText;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Opens and closes a {@link DiskStateMachine}, and ensures that no view of its state outlives the close. Methods are
 * called on the applier thread unless stated otherwise.
 */
final class DiskStateMachineHandle {
    /** Changes the working directory while the state machine is closed. */
    interface DirectoryChange {
        void run() throws IOException, StorageException;
    }

    private final DiskStateMachine<?, ?> machine;
    private final MemberLogger log;
    private final CompletableFuture<Boolean> ended = new CompletableFuture<>();
    private boolean open;

    /** The most recent view that was taken for a stream-based snapshot or a digest, or null. */
    private @Nullable AbortableStateSnapshot pin;

    DiskStateMachineHandle(DiskStateMachine<?, ?> machine, MemberLogger log) {
        this.machine = machine;
        this.log = log;
    }

    /** Closes the state machine if it is open, and then changes its directory. */
    void prepare(Path directory, DirectoryChange change) throws StorageException {
        try {
            // The files that close writes are discarded, so their records do not count as stored.
            RecordCodecScope.run((type, decoded, request) -> {}, this::close);
        } catch (Exception e) {
            throw failure("the state machine cannot be closed for a restore", e, "Restart the member");
        }
        try {
            change.run();
        } catch (IOException e) {
            throw failure(
                    directory + " cannot be prepared", e, "Check the disk and its free space, then restart the member");
        }
    }

    private static StorageException failure(String what, Exception cause, String advice) {
        return new StorageException(what + ": " + ApplicationCodeInvoker.describe(cause) + ". " + advice, cause);
    }

    void open(Path directory) throws StorageException {
        try {
            machine.open(directory);
        } catch (Exception e) {
            throw new StorageException(
                    "the state machine cannot open " + directory + ": " + ApplicationCodeInvoker.describe(e), e);
        }
        open = true;
    }

    /** Wraps a view of the state, so that closing the state machine first aborts and closes that view. */
    StateMachine.PinnedState revocable(StateMachine.PinnedState state) {
        pin = new AbortableStateSnapshot(state);
        return pin;
    }

    /** Closes the state machine permanently. Does not throw. */
    void end() {
        boolean saved = false;
        try {
            boolean wasOpen = open;
            close();
            saved = wasOpen;
        } catch (Throwable thrown) {
            log.error("closing the state machine failed: {}", LogText.oneLine(ApplicationCodeInvoker.describe(thrown)));
        } finally {
            ended.complete(saved);
        }
    }

    /** Returns a future that {@link #end} completes, with true if it has closed an open state machine. Thread-safe. */
    CompletableFuture<Boolean> ended() {
        return ended;
    }

    private void close() throws Exception {
        if (open) {
            open = false;
            try {
                if (pin != null) {
                    pin.close();
                }
            } finally {
                machine.close();
            }
        }
    }
}
