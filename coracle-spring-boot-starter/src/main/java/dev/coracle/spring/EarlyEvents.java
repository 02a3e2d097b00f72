package dev.coracle.spring;

import java.util.concurrent.Callable;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.core.Ordered;

/**
 * Detects the Spring events that a callback publishes while beans are still being created. Spring registers
 * {@code @EventListener} methods only after that, so these methods miss such events without any error.
 */
final class EarlyEvents implements ApplicationListener<ApplicationEvent>, Ordered {
    private static final ThreadLocal<@Nullable Consumer<ApplicationEvent>> SINK = new ThreadLocal<>();

    /** Calls the callback, and also passes each event that it publishes on this thread to the sink. */
    static <T extends @Nullable Object> T capture(Consumer<ApplicationEvent> sink, Callable<T> callback)
            throws Exception {
        SINK.set(sink);
        try {
            return callback.call();
        } finally {
            SINK.remove();
        }
    }

    @Override
    public void onApplicationEvent(ApplicationEvent event) {
        Consumer<ApplicationEvent> sink = SINK.get();
        if (sink != null) {
            sink.accept(event);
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
