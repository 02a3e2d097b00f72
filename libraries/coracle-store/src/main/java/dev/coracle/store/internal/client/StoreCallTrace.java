package dev.coracle.store.internal.client;

import dev.coracle.RequestObserver;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The trace of one call that the application makes to the store. The call may involve several requests and threads.
 * While a thread works on the call, a thread-local variable holds this object as the thread's <em>current</em> call.
 * {@link StoreCallbackScheduler} carries the current call over to each callback.
 *
 * <p>The member or client adds each request's leaders and retries to the current call's trace. Background work, such as
 * lease renewal, has no current call and is therefore not traced.
 */
public final class StoreCallTrace {
    /** The observer to install in the store's member or client. It adds each request to the current call's trace. */
    public static final RequestObserver REQUESTS = (kind, group) -> {
        StoreCallTrace call = current();
        return call == null ? null : call.newPart();
    };

    private static final ThreadLocal<@Nullable StoreCallTrace> CURRENT = new ThreadLocal<>();

    /** Whether any call has been traced yet. Until then, threads skip the thread-local lookup. */
    private static volatile boolean inUse;

    private final RequestObserver.Trace trace;

    /**
     * The error of this call's last failed request. The call's next request, if any, is traced as a retry caused by
     * this error.
     */
    private final AtomicReference<@Nullable String> failure = new AtomicReference<>();

    private volatile boolean ended;

    StoreCallTrace(RequestObserver.Trace trace) {
        this.trace = trace;
    }

    /**
     * Returns the trace of the store call that this thread is working on, or null if there is none or the call has
     * ended.
     */
    public static @Nullable StoreCallTrace current() {
        StoreCallTrace call = inUse ? CURRENT.get() : null;
        return call == null || call.ended ? null : call;
    }

    /** Sets the trace of the store call that this thread is working on, and returns the previous trace. */
    static @Nullable StoreCallTrace swap(@Nullable StoreCallTrace call) {
        if (!inUse) {
            if (call == null) {
                return null;
            }
            inUse = true;
        }
        StoreCallTrace former = CURRENT.get();
        CURRENT.set(call);
        return former;
    }

    /** Runs the supplier with the given trace, which may be null, as this thread's current trace. */
    public static <T> T within(@Nullable StoreCallTrace call, Supplier<T> work) {
        StoreCallTrace former = swap(call);
        try {
            return work.get();
        } finally {
            swap(former);
        }
    }

    void end(String outcome) {
        ended = true;
        trace.onEnd(outcome);
    }

    private RequestObserver.Trace newPart() {
        String reason = failure.getAndSet(null);
        if (reason != null) {
            trace.onRetry(reason);
        }
        return new RequestObserver.Trace() {
            @Override
            public void onLeader(long id) {
                trace.onLeader(id);
            }

            @Override
            public void onRetry(String why) {
                trace.onRetry(why);
            }

            @Override
            public void onEnd(String outcome) {
                if (!outcome.equals(OK)) {
                    failure.set(outcome);
                }
            }
        };
    }
}
