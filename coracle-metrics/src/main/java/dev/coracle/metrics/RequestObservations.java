package dev.coracle.metrics;

import dev.coracle.RequestObserver;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import java.util.Locale;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Makes each request an observation of Micrometer with the name {@code coracle.request}, and so a span of its caller's trace. Give it
 * to the {@code requestObserver} of a member, a host or a client, also of a store. Thread-safe.
 *
 * <p>The keys {@code coracle.kind} and {@code coracle.outcome} have few values. {@code coracle.group}, {@code coracle.leader} and
 * {@code coracle.tries} are for traces only. An observation stops on one of Coracle's threads, so its handlers must not block.
 */
public final class RequestObservations implements RequestObserver {
    private static final String OUTCOME = "coracle.outcome";

    /** A lock may be tried for as long as an outage lasts. */
    private static final int MAX_EVENTS = 100;

    private final ObservationRegistry registry;

    /** Reports to a registry. */
    public RequestObservations(ObservationRegistry registry) {
        this.registry = Objects.requireNonNull(registry, "registry");
    }

    @Override
    public RequestObserver.@Nullable Trace onStart(RequestObserver.Kind kind, String group) {
        Observation observation = Observation.createNotStarted("coracle.request", registry);
        if (observation.isNoop()) {
            return null;
        }
        String name = kind.name().toLowerCase(Locale.ROOT);
        return new Running(observation
                .contextualName("coracle " + name)
                .lowCardinalityKeyValue("coracle.kind", name)
                .highCardinalityKeyValue("coracle.group", group)
                .start());
    }

    private static final class Running implements RequestObserver.Trace {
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
                observation.event(Observation.Event.of("retry", "retry after " + reason));
            }
        }

        @Override
        public void onEnd(String outcome) {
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

    /** Stands for the request's own exception, whose text may have the application's data. */
    private static final class RequestFailedException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        RequestFailedException(String outcome) {
            super(outcome, null, false, false);
        }
    }
}
