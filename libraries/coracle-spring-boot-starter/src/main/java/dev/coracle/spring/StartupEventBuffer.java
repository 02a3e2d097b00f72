package dev.coracle.spring;

import dev.coracle.node.text.LogText;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.event.ApplicationListenerMethodAdapter;
import org.springframework.context.support.AbstractApplicationContext;
import org.springframework.core.Ordered;
import org.springframework.core.ResolvableType;
import org.springframework.core.annotation.AnnotationAwareOrderComparator;

/**
 * Records the Spring events that are published before the {@code @EventListener} methods are registered, and replays
 * them to those methods. A {@code RaftListener} may pass its work to any executor, so the events of all background
 * threads are recorded. Thread-safe.
 */
final class StartupEventBuffer implements ApplicationListener<ApplicationEvent>, Ordered {
    private static final Logger LOGGER = LoggerFactory.getLogger(StartupEventBuffer.class);
    private static final int MAX_EVENTS = 100_000;

    /** How long newer events wait for the replay. It is limited because a replayed event's listener may wait for them. */
    private static final long REPLAY_WAIT_SECONDS = 10;

    /** An event, with the listeners that have already received it. */
    private record Recorded(ApplicationEvent event, List<Object> reached) {}

    private final AbstractApplicationContext context;
    private final Thread startupThread = Thread.currentThread();
    private final CompletableFuture<Boolean> replayed = new CompletableFuture<>();
    private volatile boolean recording;

    // The following fields are guarded by this.
    private final List<Recorded> events = new ArrayList<>();
    private boolean replayStarted;

    StartupEventBuffer(AbstractApplicationContext context) {
        this.context = context;
    }

    void startRecording() {
        recording = true;
    }

    @Override
    public void onApplicationEvent(ApplicationEvent event) {
        if (!recording || replayed.isDone() || Thread.currentThread().equals(startupThread)) {
            return;
        }
        if (!add(new Recorded(event, listeners()))) {
            replayed.completeOnTimeout(false, REPLAY_WAIT_SECONDS, TimeUnit.SECONDS)
                    .join();
        }
    }

    /** Returns false if the replay has started. */
    private synchronized boolean add(Recorded event) {
        if (!replayStarted && events.size() < MAX_EVENTS) {
            events.add(event);
            if (events.size() == MAX_EVENTS) {
                LOGGER.warn(
                        "{} Spring events were published before all beans exist; @EventListener methods will miss further ones",
                        MAX_EVENTS);
            }
        }
        return !replayStarted;
    }

    private synchronized List<Recorded> drain() {
        replayStarted = true;
        List<Recorded> all = List.copyOf(events);
        events.clear();
        return all;
    }

    private List<Object> listeners() {
        try {
            return List.copyOf(context.getApplicationListeners());
        } catch (RuntimeException concurrentRegistration) {
            // Spring's listener collection is not thread-safe and was modified concurrently. Assume that no listener
            // has received the event, because delivering it twice is better than losing it.
            return List.of();
        }
    }

    void replay() {
        for (Recorded recorded : drain()) {
            listeners().stream()
                    .filter(listener -> !recorded.reached.contains(listener))
                    .sorted(AnnotationAwareOrderComparator.INSTANCE)
                    .forEach(listener -> deliver(recorded.event, listener));
        }
        replayed.complete(true);
    }

    private static void deliver(ApplicationEvent event, Object listener) {
        try {
            if (listener instanceof ApplicationListenerMethodAdapter method
                    && method.supportsEventType(ResolvableType.forInstance(event))) {
                method.onApplicationEvent(event);
            }
        } catch (RuntimeException e) {
            LOGGER.error("an event listener threw; the member continues", LogText.loggable(e));
        }
    }

    @Override
    public int getOrder() {
        return HIGHEST_PRECEDENCE;
    }

    @Override
    public boolean supportsAsyncExecution() {
        return false;
    }
}
