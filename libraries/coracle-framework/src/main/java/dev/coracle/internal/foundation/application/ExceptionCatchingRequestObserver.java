package dev.coracle.internal.foundation.application;

import dev.coracle.RequestObserver;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Wraps the application's {@link RequestObserver} so that its exceptions do not affect requests. The wrapper also
 * ensures that a request's trace object is called by one thread at a time, and is not called after the trace has ended.
 */
public final class ExceptionCatchingRequestObserver implements RequestObserver {
    private final RequestObserver target;
    private final AtomicBoolean logged = new AtomicBoolean();

    public ExceptionCatchingRequestObserver(RequestObserver target) {
        this.target = Objects.requireNonNull(target, "requestObserver");
    }

    @Override
    public RequestObserver.@Nullable Trace onStart(RequestObserver.Kind kind, String group) {
        return start(observer -> observer.onStart(kind, group));
    }

    @Override
    public RequestObserver.@Nullable Trace onStart(RequestObserver.Kind kind, String group, String className) {
        return start(observer -> observer.onStart(kind, group, className));
    }

    @Override
    public RequestObserver.@Nullable Trace onTaskAttempt(String group, String type, int attempt) {
        return start(observer -> observer.onTaskAttempt(group, type, attempt));
    }

    private RequestObserver.@Nullable Trace start(Function<RequestObserver, RequestObserver.@Nullable Trace> start) {
        try {
            return ApplicationCodeInvoker.<RequestObserver, @Nullable Guarded>call(
                    observer -> {
                        Trace trace = start.apply(observer);
                        return trace == null ? null : new Guarded(trace);
                    },
                    target);
        } catch (ApplicationCodeInvoker.FailedException e) {
            logOnce(e);
            return null;
        }
    }

    private void logOnce(ApplicationCodeInvoker.FailedException failure) {
        if (logged.compareAndSet(false, true)) {
            failure.log("the request observer threw; requests continue, and no further failures of it are logged");
        }
    }

    private final class Guarded implements Trace {
        private final Trace trace;
        private boolean ended;

        Guarded(Trace trace) {
            this.trace = trace;
        }

        @Override
        public void onLeader(long id) {
            report(open -> open.onLeader(id));
        }

        @Override
        public void onRetry(String reason) {
            report(open -> open.onRetry(reason));
        }

        @Override
        public synchronized void onEnd(String outcome) {
            report(open -> open.onEnd(outcome));
            ended = true;
        }

        private synchronized void report(Consumer<Trace> event) {
            try {
                if (!ended) {
                    ApplicationCodeInvoker.run(event, trace);
                }
            } catch (ApplicationCodeInvoker.FailedException e) {
                logOnce(e);
            }
        }
    }
}
