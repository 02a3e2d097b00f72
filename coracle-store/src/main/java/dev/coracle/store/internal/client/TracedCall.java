package dev.coracle.store.internal.client;

import dev.coracle.RequestObserver;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The trace of one application call, which may involve several requests and threads. It is the <em>current</em> call of
 * each thread that works on it, and {@link StoreCallbackScheduler} passes it from step to step. The member or client reports each
 * request's leaders and retries to the current call, so background work such as lease renewal starts no traces.
 */
public final class TracedCall {
    /** The observer to install in the store's member or client. It adds each request to the current call's trace. */
    public static final RequestObserver REQUESTS = (kind, group) -> {
        TracedCall call = current();
        return call == null ? null : call.newPart();
    };

    private static final ThreadLocal<@Nullable TracedCall> CURRENT = new ThreadLocal<>();

    /** Whether any call has been traced yet. Until then, threads skip the thread-local lookup. */
    private static volatile boolean inUse;

    private final RequestObserver.Trace trace;

    /** The outcome of the last failed request, which is reported as a retry when the next request starts. */
    private final AtomicReference<@Nullable String> failure = new AtomicReference<>();

    private volatile boolean ended;

    TracedCall(RequestObserver.Trace trace) {
        this.trace = trace;
    }

    /** Returns this thread's current call, or null if there is none or it has ended. */
    public static @Nullable TracedCall current() {
        TracedCall call = inUse ? CURRENT.get() : null;
        return call == null || call.ended ? null : call;
    }

    /** Sets this thread's current call, and returns the previous one. */
    static @Nullable TracedCall swap(@Nullable TracedCall call) {
        if (!inUse) {
            if (call == null) {
                return null;
            }
            inUse = true;
        }
        TracedCall former = CURRENT.get();
        CURRENT.set(call);
        return former;
    }

    /** Runs the supplier with the given call, which may be null, as this thread's current call. */
    public static <T> T within(@Nullable TracedCall call, Supplier<T> work) {
        TracedCall former = swap(call);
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
