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
 * Delays calls to {@link PublisherBean}s until all beans exist, and stops calling them when the context begins to
 * close. During startup and shutdown, a publisher could report success without delivering anything, which would lose
 * events. For example, Spring's {@code publishEvent} returns normally if no listener is registered.
 *
 * <p>The delay at startup is limited, because a bean that is being created may itself be waiting for an event.
 */
final class PublisherLifecycleGuard
        implements ApplicationListener<ContextClosedEvent>, SmartInitializingSingleton, Ordered, DisposableBean {
    private final ApplicationContext context;
    private final CountDownLatch beansExist = new CountDownLatch(1);
    private volatile boolean closed;

    /**
     * The maximum time that a call to a publisher waits for all beans to be created. Set to zero after the first wait,
     * so that later calls are not delayed again.
     */
    volatile Duration patience = Duration.ofSeconds(10);

    PublisherLifecycleGuard(ConfigurableApplicationContext context) {
        // Register StartupEventBuffer as an instance rather than as a bean. Spring would create a listener bean lazily,
        // on the publisher's thread. That could deadlock with the startup thread, which may be creating another bean
        // that waits for an event.
        context.addApplicationListener(new StartupEventBuffer());
        this.context = context;
    }

    /**
     * Wraps a publisher bean so that it is called only between the application's startup and shutdown.
     *
     * <p>If the context closes while a batch of events is being published, the returned stage never completes. This is
     * harmless, because the member is about to stop and the next leader publishes the batch again.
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
                        StartupEventBuffer.capture(event -> hasSpringEvents.set(true), () -> bean.publish(events));
                if (early && hasSpringEvents.get()) {
                    LoggerFactory.getLogger(PublisherLifecycleGuard.class)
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
     * Allows calls to the publisher beans. At this point, Spring has registered all {@code @EventListener} methods, but
     * has not started the lifecycle beans yet.
     */
    @Override
    public void afterSingletonsInstantiated() {
        beansExist.countDown();
    }

    @Override
    public void onApplicationEvent(ContextClosedEvent event) {
        // Ignore the closing of a child context, such as the management server's context.
        if (event.getApplicationContext().equals(context)) {
            destroy();
        }
    }

    /**
     * Returns the highest precedence, so that publishing stops before the application's own shutdown listeners release
     * any resources that the publishers need.
     */
    @Override
    public int getOrder() {
        return HIGHEST_PRECEDENCE;
    }

    @Override
    public boolean supportsAsyncExecution() {
        return false;
    }

    /**
     * Stops all further calls to the publisher beans. If the application fails to start, this also unblocks the threads
     * that are waiting to publish.
     */
    @Override
    public void destroy() {
        closed = true;
        beansExist.countDown();
    }
}
