package dev.coracle.store.internal.client;

import dev.coracle.RaftException;
import dev.coracle.RequestObserver;
import dev.coracle.store.StoreException;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reports the application's calls on a store to the {@link RequestObserver}. If one store call makes another, both are
 * reported as a single trace.
 */
public final class StoreCallTracer {
    private static final String GROUP = "store";

    private final @Nullable RequestObserver observer;
    private final StoreCallbackScheduler scheduler;

    StoreCallTracer(@Nullable RequestObserver observer, StoreCallbackScheduler scheduler) {
        this.observer = observer;
        this.scheduler = scheduler;
    }

    public boolean areOn() {
        return observer != null;
    }

    /**
     * Starts an asynchronous store call by running {@code begin} on the current thread. The call is traced until its
     * future completes.
     */
    public <T> CompletableFuture<T> of(RequestObserver.Kind kind, Supplier<CompletableFuture<T>> begin) {
        RequestObserver.Trace trace =
                observer == null || StoreCallTrace.current() != null ? null : observer.onStart(kind, GROUP);
        if (trace == null) {
            return begin.get();
        }
        StoreCallTrace call = new StoreCallTrace(trace);
        try {
            CompletableFuture<T> result = StoreCallTrace.within(call, begin);
            // If the result wraps an internal future, end the trace when the internal future completes. Waiting for the
            // wrapper could add the time of the application's callbacks to the trace.
            scheduler.whenDone(
                    result instanceof StoreResultFuture<T> shown ? shown.outcome : result,
                    (value, failure) -> call.end(
                            isNotAcquired(kind, value, failure)
                                    ? RequestObserver.Trace.NOT_ACQUIRED
                                    : outcomeOf(failure)),
                    thrown -> call.end(outcomeOf(thrown)));
            return result;
        } catch (RuntimeException | Error thrown) {
            call.end(outcomeOf(thrown));
            throw thrown;
        }
    }

    private static boolean isNotAcquired(
            RequestObserver.Kind kind, @Nullable Object value, @Nullable Throwable failure) {
        return kind == RequestObserver.Kind.LOCK
                && (Optional.empty().equals(value) || failure instanceof CancellationException);
    }

    private static String outcomeOf(@Nullable Throwable failure) {
        if (failure == null) {
            return RequestObserver.Trace.OK;
        }
        return StoreExceptionFactory.cause(failure) instanceof StoreException refusal
                ? refusal.kind().name()
                : RaftException.of(failure).kind().name();
    }
}
