package dev.coracle.store.internal.client;

import dev.coracle.RequestObserver;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A call of the application that is observed. It may take several requests on several threads, so it is the <em>current</em> call
 * of each thread that works for it, and {@link Scheduler} passes it from step to step. The member or client reports the leaders and
 * retries of its requests to the current call. The store's own work, such as renewing a lease, thus starts no traces.
 */
public final class TracedCall {
    /** The observer of the store's member or client. */
    public static final RequestObserver REQUESTS = (kind, group) -> {
        TracedCall call = current();
        return call == null ? null : call.newPart();
    };

    private static final ThreadLocal<@Nullable TracedCall> CURRENT = new ThreadLocal<>();

    /** Spares the threads that variable until a call has been observed. */
    private static volatile boolean inUse;

    private final RequestObserver.Trace trace;

    /** The outcome of a request that has failed, until the next one begins. */
    private final AtomicReference<@Nullable String> failure = new AtomicReference<>();

    private volatile boolean ended;

    TracedCall(RequestObserver.Trace trace) {
        this.trace = trace;
    }

    /** The call for which this thread works, unless it has ended. */
    public static @Nullable TracedCall current() {
        TracedCall call = inUse ? CURRENT.get() : null;
        return call == null || call.ended ? null : call;
    }

    /** Makes a call the current one, and returns the former. */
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

    /** Does some work for a call, or for none. */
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
