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
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.annotation.Import;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.core.Ordered;

/**
 * Calls {@link PublisherBean}s only while their subscribers are running. During startup and shutdown, a publisher could
 * report success without delivering anything, which would lose events. For example, Spring's {@code publishEvent}
 * returns normally if no listener is registered.
 */
@Import(ApplicationStateReporter.class)
final class PublisherLifecycleGuard
        implements SmartLifecycle, ApplicationListener<ContextClosedEvent>, Ordered, DisposableBean {
    private static final Logger LOGGER = LoggerFactory.getLogger(PublisherLifecycleGuard.class);

    private final ConfigurableApplicationContext context;
    private final AtomicBoolean overdue = new AtomicBoolean();
    private final AtomicInteger stops = new AtomicInteger();
    private volatile CountDownLatch started = new CountDownLatch(1);
    private volatile boolean closed;

    /** The wait after which a warning is logged. */
    volatile Duration patience = Duration.ofSeconds(10);

    PublisherLifecycleGuard(ConfigurableApplicationContext context) {
        this.context = context;
    }

    /** Wraps a publisher bean so that it is called only between the application's startup and shutdown. */
    <T> Publisher<T> guard(Publisher<T> bean) {
        return events -> publish(bean, events);
    }

    private <T> CompletionStage<?> publish(Publisher<T> bean, List<Event<T>> events) throws Exception {
        int stopsBefore = stops.get();
        awaitStart();
        if (closed) {
            return new CompletableFuture<>();
        }
        return Objects.requireNonNull(bean.publish(events), "publish returned null")
                .thenCompose(result -> confirm(stopsBefore));
    }

    private void awaitStart() throws InterruptedException {
        if (!started.await(patience.toMillis(), TimeUnit.MILLISECONDS) && !overdue.getAndSet(true)) {
            LOGGER.warn(
                    "a PublisherBean has waited {} s for the application to start. If the startup hangs because a bean is"
                            + " waiting for published events, move that wait into an ApplicationRunner",
                    patience.toSeconds());
        }
        started.await();
    }

    /** Confirms a batch, unless its subscribers may have stopped while it was being published. */
    private CompletionStage<Boolean> confirm(int stopsBefore) {
        if (closed) {
            // A failure would be logged. The member is about to stop, and the next leader publishes the batch again.
            return new CompletableFuture<>();
        }
        return stops.get() == stopsBefore
                ? CompletableFuture.completedFuture(true)
                : CompletableFuture.failedFuture(new IllegalStateException("the application context was stopped"));
    }

    @Override
    public void start() {
        started.countDown();
    }

    @Override
    public void stop() {
        if (isRunning()) {
            started = new CountDownLatch(1);
            stops.incrementAndGet();
        }
    }

    @Override
    public boolean isRunning() {
        return started.getCount() == 0 && !closed;
    }

    /** Precedes the default phase, so that a lifecycle bean of that phase can wait for events. */
    @Override
    public int getPhase() {
        return DEFAULT_PHASE - 1;
    }

    @Override
    public void onApplicationEvent(ContextClosedEvent event) {
        // Ignore child contexts, such as the management server's context.
        if (event.getApplicationContext().equals(context)) {
            // Keep publishing during the handover, whichever of the two listeners Spring calls first.
            ApplicationStateReporter.of(context).stop();
            destroy();
        }
    }

    /** Stops publishing before the application's own shutdown listeners release any resources. */
    @Override
    public int getOrder() {
        return HIGHEST_PRECEDENCE;
    }

    @Override
    public boolean supportsAsyncExecution() {
        return false;
    }

    /** Stops all further calls to the publisher beans. After a failed startup, this also unblocks the waiting threads. */
    @Override
    public void destroy() {
        closed = true;
        started.countDown();
    }
}
