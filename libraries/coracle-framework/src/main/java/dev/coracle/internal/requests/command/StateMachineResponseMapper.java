package dev.coracle.internal.requests.command;

import dev.coracle.RaftException;
import dev.coracle.internal.foundation.application.ApplicationCodeInvoker;
import dev.coracle.internal.requests.retry.LeaderRequestRouter;
import dev.coracle.internal.requests.retry.LeaderTask;
import dev.coracle.internal.requests.retry.PendingRequestTracker;
import dev.coracle.internal.requests.retry.RetryingRequest;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Sends a call to the state machine, and converts the response to the caller's result or exception. The conversion runs
 * on the thread that decoded the response.
 */
final class StateMachineResponseMapper<R extends @Nullable Object, T extends @Nullable Object> implements Reply<R> {
    private final Function<R, T> reader;
    private final PendingRequestTracker.Request<T> pending;
    private final RetryingRequest<R> attempt;

    StateMachineResponseMapper(
            LeaderRequestRouter route,
            LeaderTask<R> task,
            long deadlineNanos,
            Function<R, T> reader,
            PendingRequestTracker.Request<T> pending) {
        this.reader = reader;
        this.pending = pending;
        attempt = new RetryingRequest<>(route, task, deadlineNanos, this).tracedBy(pending);
    }

    void begin() {
        attempt.begin();
    }

    @Override
    public void done(R answer) {
        try {
            pending.done(ApplicationCodeInvoker.call(reader, answer));
        } catch (ApplicationCodeInvoker.FailedException e) {
            pending.fail(forAllTries(RaftException.of(e.thrown())));
        }
    }

    /**
     * Returns the exception to report for the whole call, given the exception of its last attempt. If an earlier
     * attempt may have taken effect, the result says that the outcome is unknown. A permanent refusal by the state
     * machine, and a success without a result, are returned unchanged.
     */
    private RaftException forAllTries(RaftException last) {
        boolean isFinal = last.certainty() == RaftException.Certainty.DONE
                || (last.kind() == RaftException.Kind.REFUSED && last.certainty() == RaftException.Certainty.NOT_DONE);
        return isFinal || attempt.task().isReadOnly() || !attempt.hasUnknownOutcome()
                ? last
                : new RaftException(
                        last.kind(),
                        RaftException.Certainty.UNKNOWN,
                        null,
                        last.getMessage() + "; the outcome of an earlier attempt is unknown",
                        last.getCause());
    }

    @Override
    public void failed(Failure failure) {
        pending.failed(failure);
    }
}
