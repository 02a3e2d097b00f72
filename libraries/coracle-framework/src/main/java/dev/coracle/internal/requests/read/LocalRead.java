package dev.coracle.internal.requests.read;

import dev.coracle.internal.foundation.application.ApplicationCodeInvoker;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.requests.local.MembershipAndLeaderTracker;
import dev.coracle.internal.requests.retry.PendingRequestTracker;
import dev.coracle.internal.requests.retry.RequestDeadlineWatchdog;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Runs a query on this member's state machine when the node allows the read, and passes its result on. */
final class LocalRead<S, T extends @Nullable Object> implements Reply<Long>, RequestDeadlineWatchdog.Request {
    private final S machine;
    private final MembershipAndLeaderTracker view;
    private final Function<? super S, ? extends T> query;
    private final long deadlineNanos;
    private final RequestDeadlineWatchdog watchdog;
    private final PendingRequestTracker.Request<?> pending;
    private final Consumer<T> onResult;

    LocalRead(
            S machine,
            MembershipAndLeaderTracker view,
            Function<? super S, ? extends T> query,
            long deadlineNanos,
            RequestDeadlineWatchdog watchdog,
            PendingRequestTracker.Request<?> pending,
            Consumer<T> onResult) {
        this.machine = machine;
        this.view = view;
        this.query = query;
        this.deadlineNanos = deadlineNanos;
        this.watchdog = watchdog;
        this.pending = pending;
        this.onResult = onResult;
    }

    @Override
    public void done(Long index) {
        Failure refusal = view.refusal();
        if (refusal != null) {
            failed(refusal);
            return;
        }
        watchdog.enter(this);
        try {
            T result = ApplicationCodeInvoker.call(query, machine);
            if (watchdog.exit(this)) {
                onResult.accept(result);
            }
        } catch (ApplicationCodeInvoker.FailedException e) {
            if (watchdog.exit(this)) {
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
        failed(ReplyCallbackFactory.failure(
                Failure.Kind.TIMED_OUT, "the query did not return in time; it must not block"));
    }
}
