package dev.coracle.spring;

import dev.coracle.effects.Publisher;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationListener;
import org.springframework.context.event.ApplicationContextEvent;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.context.event.ContextRefreshedEvent;
import org.springframework.core.Ordered;

/**
 * Lets {@link PublisherBean}s work only from the end of the context's refresh until it begins to close. At other times a bean may
 * return normally without having delivered anything: {@code publishEvent} does so while its listeners are not registered.
 */
final class PublisherGate implements ApplicationListener<ApplicationContextEvent>, Ordered, DisposableBean {
    private static final Duration PATIENCE = Duration.ofSeconds(10);

    private final ApplicationContext context;
    private final AtomicBoolean warned = new AtomicBoolean();
    private final CountDownLatch startEnded = new CountDownLatch(1);
    private volatile boolean closed;

    PublisherGate(ApplicationContext context) {
        this.context = context;
    }

    /**
     * The publisher that the member or host gets in place of a bean. A batch that has not ended before the close gets no answer,
     * since that is no failure to warn of: the member is about to stop, and the next leader repeats the batch.
     */
    <T> Publisher<T> guard(Publisher<T> bean) {
        return events -> {
            awaitStart(PATIENCE);
            if (closed) {
                return new CompletableFuture<>();
            }
            return Objects.requireNonNull(bean.publish(events), "publish returned null")
                    .thenCompose(
                            result -> closed ? new CompletableFuture<>() : CompletableFuture.completedFuture(true));
        };
    }

    /** Waits for the end of the start, and says why once that has taken a while. */
    void awaitStart(Duration patience) throws InterruptedException {
        if (!startEnded.await(patience.toMillis(), TimeUnit.MILLISECONDS) && !warned.getAndSet(true)) {
            LoggerFactory.getLogger(PublisherGate.class)
                    .warn(
                            "events have waited {} s for the application's start: a PublisherBean is called only once all beans have started."
                                    + " If the start hangs, a bean waits for a published event; move that wait into an ApplicationRunner",
                            patience.toSeconds());
        }
        startEnded.await();
    }

    @Override
    public void onApplicationEvent(ApplicationContextEvent event) {
        // The events of child contexts arrive here too, such as those of a management server.
        if (!event.getApplicationContext().equals(context)) {
            return;
        }
        if (event instanceof ContextRefreshedEvent) {
            startEnded.countDown();
        } else if (event instanceof ContextClosedEvent) {
            destroy();
        }
    }

    /** The gate must be closed before the application's listeners release anything. */
    @Override
    public int getOrder() {
        return HIGHEST_PRECEDENCE;
    }

    @Override
    public boolean supportsAsyncExecution() {
        return false;
    }

    /** Also releases the publishers' threads if the application fails to start. */
    @Override
    public void destroy() {
        closed = true;
        startEnded.countDown();
    }
}
