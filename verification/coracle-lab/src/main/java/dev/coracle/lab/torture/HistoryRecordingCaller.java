package dev.coracle.lab.torture;

import dev.coracle.RaftException;
import dev.coracle.testkit.history.History;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Makes blocking calls, and records them in a history for the linearizability check. Thread-safe.
 *
 * @param <I> the input type of the model
 * @param <O> the output type of the model
 */
final class HistoryRecordingCaller<I, O extends @Nullable Object> {
    private final History<I, O> history = new History<>();
    private final LongSupplier nanoClock;

    HistoryRecordingCaller(LongSupplier nanoClock) {
        this.nanoClock = nanoClock;
    }

    /** Makes a call and records its outcome. A cluster failure is recorded in the history instead of being thrown. */
    void make(String client, I input, Supplier<O> call) {
        int operation = invoke(client, input);
        try {
            succeed(operation, call.get());
        } catch (RaftException e) {
            fail(operation, e);
        }
    }

    private synchronized int invoke(String client, I input) {
        return history.invoke(client, input, nanoClock.getAsLong());
    }

    private synchronized void succeed(int operation, O output) {
        history.ok(operation, output, nanoClock.getAsLong());
    }

    private synchronized void fail(int operation, RaftException failure) {
        if (failure.certainty().mayHaveTakenEffect()) {
            history.unknown(operation, nanoClock.getAsLong());
        } else {
            history.failed(operation, nanoClock.getAsLong());
        }
    }

    /** Returns the recorded history. Call this method only after all calls have finished. */
    synchronized History<I, O> history() {
        return history;
    }
}
