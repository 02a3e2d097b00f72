package dev.coracle.spring;

import java.util.concurrent.Callable;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.core.Ordered;

/**
 * Captures the Spring events that an application callback, such as a {@code RaftListener}, publishes while beans are
 * still being created. Spring registers {@code @EventListener} methods only after all beans exist, so those methods
 * would otherwise silently miss the events.
 */
final class StartupEventBuffer implements ApplicationListener<ApplicationEvent>, Ordered {
    private static final ThreadLocal<@Nullable Consumer<ApplicationEvent>> SINK = new ThreadLocal<>();

    /**
     * Runs {@code callback}, and passes every Spring event that it publishes on the current thread to {@code sink}. The
     * events are also delivered to their usual listeners.
     */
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
