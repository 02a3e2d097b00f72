package dev.coracle.spring;

import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.core.Ordered;

/**
 * Detects whether a publisher publishes a Spring event on its own thread. Register it as an instance: Spring would
 * create a listener bean on the publisher's thread, which could deadlock with the startup thread.
 */
final class SpringEventDetector implements ApplicationListener<ApplicationEvent>, Ordered {
    private static final ThreadLocal<@Nullable AtomicBoolean> DETECTED = new ThreadLocal<>();

    /** Runs {@code publisher}, and sets {@code detected} if it publishes a Spring event. */
    static <T> T watch(AtomicBoolean detected, Callable<T> publisher) throws Exception {
        DETECTED.set(detected);
        try {
            return publisher.call();
        } finally {
            DETECTED.remove();
        }
    }

    static boolean isWatching() {
        return DETECTED.get() != null;
    }

    @Override
    public void onApplicationEvent(ApplicationEvent event) {
        AtomicBoolean detected = DETECTED.get();
        if (detected != null) {
            detected.set(true);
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
