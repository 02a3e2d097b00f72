package dev.coracle.spring;

import dev.coracle.effects.Event;
import dev.coracle.effects.Publisher;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.core.Ordered;

/**
 * Delays calls to {@link PublisherBean}s until all beans exist, and stops them when the context begins to close.
 * Outside that period, a publisher may return normally without delivering anything, as {@code publishEvent} does if
 * there are no listeners.
 *
 * <p>The initial wait is limited, because a bean that is being created may itself be waiting for an event.
 */
final class PublisherGate
        implements ApplicationListener<ContextClosedEvent>, SmartInitializingSingleton, Ordered, DisposableBean {
    private final ApplicationContext context;
    private final CountDownLatch beansExist = new CountDownLatch(1);
    private volatile boolean closed;

    /** How long publishers wait for the other beans. Zero once a wait has timed out. */
    volatile Duration patience = Duration.ofSeconds(10);

    PublisherGate(ConfigurableApplicationContext context) {
        // Register the listener directly. As a bean, it could not be created by another thread while the starting
        // thread waits.
        context.addApplicationListener(new EarlyEvents());
        this.context = context;
    }

    /**
     * Wraps a publisher bean for the member or host. A batch that is unfinished when the context closes never
     * completes. That needs no warning, because the member is about to stop and the next leader retries the batch.
     */
    <T> Publisher<T> guard(Publisher<T> bean) {
        return new Publisher<>() {
            @Override
            public CompletionStage<?> publish(List<Event<T>> events) throws Exception {
                boolean early = !beansExist.await(patience.toMillis(), TimeUnit.MILLISECONDS);
                patience = Duration.ZERO;
                if (closed) {
                    return new CompletableFuture<>();
                }
                AtomicBoolean hasSpringEvents = new AtomicBoolean();
                CompletionStage<?> done =
                        EarlyEvents.capture(event -> hasSpringEvents.set(true), () -> bean.publish(events));
                if (early && hasSpringEvents.get()) {
                    LoggerFactory.getLogger(PublisherGate.class)
                            .warn(
                                    "a PublisherBean has published Spring events before all beans exist, and is called again when they do."
                                            + " If the start hangs, a bean waits for these events; move that wait into a SmartLifecycle");
                    beansExist.await();
                    return publish(events);
                }
                return Objects.requireNonNull(done, "publish returned null")
                        .thenCompose(
                                result -> closed ? new CompletableFuture<>() : CompletableFuture.completedFuture(true));
            }
        };
    }

    /**
     * Opens the gate. By now Spring has registered the {@code @EventListener} methods, and has not started the
     * lifecycle beans yet.
     */
    @Override
    public void afterSingletonsInstantiated() {
        beansExist.countDown();
    }

    @Override
    public void onApplicationEvent(ContextClosedEvent event) {
        // Ignore the events of child contexts, such as that of a management server.
        if (event.getApplicationContext().equals(context)) {
            destroy();
        }
    }

    /** Returns the highest precedence, so that the gate closes before the application's listeners release anything. */
    @Override
    public int getOrder() {
        return HIGHEST_PRECEDENCE;
    }

    @Override
    public boolean supportsAsyncExecution() {
        return false;
    }

    /** Closes the gate. This also releases the publishers' threads if the application fails to start. */
    @Override
    public void destroy() {
        closed = true;
        beansExist.countDown();
    }
}
