package dev.coracle.internal.state.machine;

import dev.coracle.StateMachine.PinnedState;
import dev.coracle.internal.foundation.application.ApplicationCodeInvoker;
import dev.coracle.internal.foundation.base.MemberLogger;
import java.io.IOException;
import java.io.OutputStream;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Converts anything that the application's snapshot code throws into a failure of that snapshot only. The member can
 * keep running, because taking a snapshot changes no state and the log keeps all commands until a later snapshot
 * succeeds.
 */
public final class SnapshotExceptionTranslator {
    /** The warning to report if the last snapshot failed because the application's code threw. Null otherwise. */
    private volatile @Nullable String warning;

    public List<String> warnings() {
        String text = warning;
        return text == null ? List.of() : List.of(text);
    }

    /**
     * Calls the application's code to capture its state for a snapshot. If that code throws, this method returns a
     * placeholder, and the failure is reported when the placeholder is passed to {@link #write}.
     */
    PinnedState pin(Supplier<PinnedState> pin) {
        try {
            return ApplicationCodeInvoker.call(
                    code -> Objects.requireNonNull(code.get(), "snapshot() returned null"), pin);
        } catch (ApplicationCodeInvoker.FailedException e) {
            IOException failure = failed(e.thrown());
            return out -> {
                throw failure;
            };
        }
    }

    void write(PinnedState state, OutputStream out) throws IOException {
        try {
            state.writeTo(out);
        } catch (IOException e) {
            throw e;
        } catch (Throwable thrown) {
            if (state instanceof StateMachineSnapshotter.PinnedFiles) {
                // Writing a checkpoint runs no application code, so the throwable comes from Coracle itself. Rethrow it
                // instead of blaming the application.
                throw thrown;
            }
            throw failed(thrown);
        }
        warning = null;
    }

    void close(PinnedState state, MemberLogger log) {
        try {
            ApplicationCodeInvoker.run(PinnedState::close, state);
        } catch (ApplicationCodeInvoker.FailedException e) {
            e.log(log.named("closing a state snapshot failed"));
        }
    }

    private IOException failed(Throwable thrown) {
        String text = "the state machine's snapshot code threw " + ApplicationCodeInvoker.describe(thrown)
                + ". The log keeps all commands, and grows, until a later snapshot succeeds";
        warning = text;
        return new IOException(text, thrown);
    }
}
