package dev.coracle.metrics;

import dev.coracle.RequestObserver;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Records each request as a Micrometer observation named {@code coracle.request}, and therefore as a span of its
 * caller's trace. Pass an instance to the {@code requestObserver} method of the builder of a member, host or client.
 * This class is thread-safe.
 *
 * <p>The keys {@code coracle.kind} and {@code coracle.outcome} have low cardinality, and appear in metrics and traces.
 * The keys {@code coracle.group}, {@code coracle.class}, {@code coracle.leader} and {@code coracle.tries} appear only in
 * traces.
 *
 * <p>An observation starts on the caller's thread. Its events and its stop are reported on a background thread, so an
 * observation handler that blocks there does not delay any request. If that thread falls 10,000 tasks behind, new
 * requests are not observed until it catches up.
 *
 * <p>Each attempt to run an entity's background task is an observation named {@code coracle.task}, which starts and
 * stops on the thread of the task's handler.
 */
public final class RequestObservations implements RequestObserver {
    private static final String OUTCOME = "coracle.outcome";

    /**
     * The maximum number of events recorded for one request. A limit is needed because a lock acquisition keeps
     * retrying during an outage, and each retry is an event.
     */
    private static final int MAX_EVENTS = 100;

    private static final int MAX_BACKLOG = 10_000;

    private final ObservationRegistry registry;
    private final Set<String> warnings = ConcurrentHashMap.newKeySet();

    /**
     * The executor that reports observation events. It has a single thread, so that the events stay in order. Its queue
     * is unbounded, so that the stop of a started observation is never dropped; instead, {@link #onStart} skips new
     * requests if the queue is too long.
     */
    private final ThreadPoolExecutor reporter =
            new ThreadPoolExecutor(0, 1, 5, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), task -> {
                Thread thread = new Thread(null, task, "coracle-observations", 0, false);
                thread.setDaemon(true);
                return thread;
            });

    /** Creates an observer that reports to the given registry. */
    public RequestObservations(ObservationRegistry registry) {
        this.registry = Objects.requireNonNull(registry, "registry");
    }

    @Override
    public RequestObserver.@Nullable Trace onStart(RequestObserver.Kind kind, String group) {
        return onStart(kind, group, "");
    }

    @Override
    public RequestObserver.@Nullable Trace onStart(RequestObserver.Kind kind, String group, String className) {
        if (reporter.getQueue().size() >= MAX_BACKLOG) {
            warnOnce("an observation handler is too slow, so some requests are not observed; export in batches", null);
            return null;
        }
        Observation observation = Observation.createNotStarted("coracle.request", registry);
        if (observation.isNoop()) {
            return null;
        }
        String name = kind.name().toLowerCase(Locale.ROOT);
        if (!className.isEmpty()) {
            observation.highCardinalityKeyValue("coracle.class", className);
        }
        return new Running(observation
                .contextualName(("coracle " + name + " " + className).strip())
                .lowCardinalityKeyValue("coracle.kind", name)
                .highCardinalityKeyValue("coracle.group", group)
                .start());
    }

    @Override
    public RequestObserver.@Nullable Trace onTaskAttempt(String group, String type, int attempt) {
        Observation observation = Observation.createNotStarted("coracle.task", registry)
                .contextualName("coracle task " + type)
                .lowCardinalityKeyValue("coracle.task", type)
                .highCardinalityKeyValue("coracle.group", group)
                .highCardinalityKeyValue("coracle.attempt", Integer.toString(attempt))
                .start();
        // Open the observation's scope on the task handler's thread, so that spans started by the handler become
        // children of the task's span.
        return new RunningTask(observation, observation.openScope());
    }

    private record RunningTask(Observation observation, Observation.Scope scope) implements RequestObserver.Trace {
        @Override
        public void onLeader(long id) {}

        @Override
        public void onRetry(String reason) {}

        @Override
        public void onEnd(String outcome) {
            scope.close();
            if (!outcome.equals(OK)) {
                observation.error(new RequestFailedException(outcome));
            }
            observation.lowCardinalityKeyValue(OUTCOME, outcome).stop();
        }
    }

    private void report(Runnable call) {
        reporter.execute(() -> {
            try {
                call.run();
            } catch (Throwable thrown) {
                warnOnce(
                        "an observation handler threw; requests continue, and further failures are not logged", thrown);
            }
        });
    }

    private void warnOnce(String text, @Nullable Throwable cause) {
        if (warnings.add(text)) {
            System.getLogger(RequestObservations.class.getName()).log(System.Logger.Level.WARNING, text, cause);
        }
    }

    private final class Running implements RequestObserver.Trace {
        private final Observation observation;
        private long leader;
        private long retries;

        Running(Observation observation) {
            this.observation = observation;
        }

        @Override
        public void onLeader(long id) {
            leader = id;
        }

        @Override
        public void onRetry(String reason) {
            if (++retries <= MAX_EVENTS) {
                Observation.Event event = Observation.Event.of("retry", "retry after " + reason);
                report(() -> observation.event(event));
            }
        }

        @Override
        public void onEnd(String outcome) {
            report(() -> stop(outcome));
        }

        private void stop(String outcome) {
            observation
                    .lowCardinalityKeyValue(OUTCOME, outcome)
                    .highCardinalityKeyValue("coracle.leader", leader == 0 ? "none" : Long.toUnsignedString(leader))
                    .highCardinalityKeyValue("coracle.tries", Long.toString(retries + 1));
            if (!outcome.equals(OK) && !outcome.equals(NOT_ACQUIRED)) {
                observation.error(new RequestFailedException(outcome));
            }
            observation.stop();
        }
    }

    /**
     * The exception that is recorded in the observation of a failed request. The original exception is not recorded,
     * because its message may contain application data.
     */
    private static final class RequestFailedException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        RequestFailedException(String outcome) {
            super(outcome, null, false, false);
        }
    }
}
