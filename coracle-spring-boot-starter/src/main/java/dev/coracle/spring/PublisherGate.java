package dev.coracle.spring;

import dev.coracle.effects.Publisher;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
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
    private final ApplicationContext context;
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
            startEnded.await();
            if (closed) {
                return new CompletableFuture<>();
            }
            return Objects.requireNonNull(bean.publish(events), "publish returned null")
                    .thenCompose(
                            result -> closed ? new CompletableFuture<>() : CompletableFuture.completedFuture(true));
        };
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
