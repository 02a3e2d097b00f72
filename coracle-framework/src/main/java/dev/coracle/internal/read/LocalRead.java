package dev.coracle.internal.read;

import dev.coracle.internal.application.ApplicationCode;
import dev.coracle.internal.base.Replies;
import dev.coracle.internal.request.OverrunWatchdog;
import dev.coracle.internal.request.PendingRequests;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Runs a query on this member's state machine when the node allows the read. */
final class LocalRead<S, T extends @Nullable Object> implements Reply<Long>, OverrunWatchdog.Request {
    private final S machine;
    private final Function<? super S, ? extends T> query;
    private final long deadlineNanos;
    private final OverrunWatchdog overruns;
    private final PendingRequests.Request<T> pending;

    LocalRead(
            S machine,
            Function<? super S, ? extends T> query,
            long deadlineNanos,
            OverrunWatchdog overruns,
            PendingRequests.Request<T> pending) {
        this.machine = machine;
        this.query = query;
        this.deadlineNanos = deadlineNanos;
        this.overruns = overruns;
        this.pending = pending;
    }

    @Override
    public void done(Long index) {
        overruns.enter(this);
        try {
            T result = ApplicationCode.call(query, machine);
            if (overruns.exit(this)) {
                pending.done(result);
            }
        } catch (ApplicationCode.FailedException e) {
            if (overruns.exit(this)) {
                pending.threw(e);
            }
        }
    }

    @Override
    public void failed(Failure failure) {
        pending.readFailed(failure, deadlineNanos);
    }

    @Override
    public long deadlineNanos() {
        return deadlineNanos;
    }

    @Override
    public void overran() {
        failed(Replies.failure(Failure.Kind.TIMED_OUT, "the query did not return in time; it must not block"));
    }
}
