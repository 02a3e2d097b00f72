package dev.coracle.cli.torture;

import dev.coracle.RaftException;
import dev.coracle.testkit.history.History;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Makes blocking calls, and keeps their history. For all threads.
 *
 * @param <I> the inputs of a model
 * @param <O> its outputs
 */
final class Calls<I, O extends @Nullable Object> {
    private final History<I, O> history = new History<>();
    private final LongSupplier nanoClock;

    Calls(LongSupplier nanoClock) {
        this.nanoClock = nanoClock;
    }

    /** Makes a call. A failure of the cluster is part of the history, and is not thrown. */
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
        if (failure.certainty() == RaftException.Certainty.UNKNOWN) {
            history.unknown(operation, nanoClock.getAsLong());
        } else {
            history.failed(operation, nanoClock.getAsLong());
        }
    }

    /** What there is to be judged, once nobody calls any more. */
    synchronized History<I, O> history() {
        return history;
    }
}
