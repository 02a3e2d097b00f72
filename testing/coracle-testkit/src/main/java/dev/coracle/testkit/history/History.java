package dev.coracle.testkit.history;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A record of the operations that the clients of a system called, with their times and results. Pass it to
 * {@link LinearizabilityChecker} to check it.
 *
 * <p>Every operation ends in one of three ways: {@link #ok}, {@link #failed} (certainly did not take effect) or
 * {@link #unknown} (may take effect at any time, or never). An operation that has not ended when the history is checked
 * counts as unknown. When in doubt, record an operation as unknown. If an operation that is recorded as failed does
 * take effect, the checker may report a violation.
 *
 * <p>The caller chooses the unit of time: nanoseconds of a clock that all clients share, simulated time, or positions
 * in a log of events. Only the order of the times matters. One operation precedes another if its end time is less than
 * the other's call time. If the two times are equal, both orders are allowed, so use log positions if you know the
 * exact order.
 *
 * <p>A history is not thread-safe. Clients on several threads must record under a common lock. They should read the
 * time under that lock too, or else read it before they send a request and after they receive its response.
 *
 * @param <I> the type of the operations' inputs
 * @param <O> the type of the operations' outputs
 */
public final class History<I, O extends @Nullable Object> {
    private final List<Operation<I, O>> operations = new ArrayList<>();

    /** Records that a client has started an operation, and returns the new operation's id. */
    public int invoke(String client, I input, long time) {
        return add(operations.size(), client, null, input, time);
    }

    /**
     * Records that a client has started a stale read, and returns the new operation's id. A stale read may return any
     * state that existed before the read ended, even an outdated one. However, a later read from the same replica must
     * not return a state older than that one; see {@link LinearizabilityChecker}.
     *
     * @param replica the name of the member that answers the read. A restart may reset a member to an older state, so
     *     use a new name after each restart, for example {@code "2 after its 3rd start"}
     */
    public int invokeStale(String client, String replica, I input, long time) {
        return add(operations.size(), client, replica, input, time);
    }

    /**
     * Records that a client has sent an operation again, and returns the id of the new attempt. Use this for a retry
     * that keeps the client's session and the request's sequence number, so that the system can detect the duplicate.
     * The operation must be applied at most once, and all attempts that are answered must get the same output.
     *
     * @throws IllegalArgumentException if the operation is a stale read; record a repeated read as a new operation
     */
    public int retry(int operation, long time) {
        Operation<I, O> earlier = operations.get(operation);
        if (earlier.isStale()) {
            throw new IllegalArgumentException("operation " + operation + " is a stale read, which is called anew");
        }
        return add(earlier.firstAttempt(), earlier.client(), null, earlier.input(), time);
    }

    private int add(int firstAttempt, String client, @Nullable String replica, I input, long time) {
        int id = operations.size();
        operations.add(
                new Operation<>(id, firstAttempt, client, replica, input, Outcome.UNKNOWN, null, time, Long.MAX_VALUE));
        return id;
    }

    /** Records that an operation has succeeded, and that its client received {@code output}. */
    public void ok(int operation, O output, long time) {
        end(operation, Outcome.OK, output, time);
    }

    /** Records that an operation has failed: it has certainly not taken effect, and never will. */
    public void failed(int operation, long time) {
        end(operation, Outcome.FAILED, null, time);
    }

    /**
     * Records that a client stopped waiting for an operation. The operation may already have taken effect, may take
     * effect later, or may never take effect.
     */
    public void unknown(int operation, long time) {
        end(operation, Outcome.UNKNOWN, null, time);
    }

    private void end(int id, Outcome outcome, @Nullable O output, long time) {
        Operation<I, O> open = operations.get(id);
        if (open.end() != Long.MAX_VALUE) {
            throw new IllegalStateException("operation " + id + " ended already, at " + open.end());
        }
        if (time < open.call()) {
            throw new IllegalArgumentException(
                    "operation " + id + " cannot end at " + time + ", before its call at " + open.call());
        }
        operations.set(
                id,
                new Operation<>(
                        id,
                        open.firstAttempt(),
                        open.client(),
                        open.replica(),
                        open.input(),
                        outcome,
                        output,
                        open.call(),
                        time));
    }

    /** Returns a live, unmodifiable view of all operations, indexed by their ids. */
    public List<Operation<I, O>> operations() {
        return Collections.unmodifiableList(operations);
    }
}
