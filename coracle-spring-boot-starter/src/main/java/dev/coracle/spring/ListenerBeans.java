package dev.coracle.spring;

import dev.coracle.RaftListener;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.BeanCreationException;
import org.springframework.beans.factory.BeanCurrentlyInCreationException;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;

/**
 * Connects the {@link RaftListener} beans to the member. Its listener thread waits until all beans exist, since Spring registers
 * the {@code @EventListener} methods only then; events do not queue up meanwhile. The listeners are created before the member,
 * unless one of them depends on it.
 */
final class ListenerBeans implements SmartInitializingSingleton, DisposableBean {
    /** How long existing listeners wait for the other beans, one of which may in turn be waiting for a listener. */
    static final Duration PATIENCE = Duration.ofMinutes(1);

    private final ObjectProvider<RaftListener> beans;
    private final Duration patience;
    private final CompletableFuture<List<RaftListener>> created = new CompletableFuture<>();

    /** The listeners if they were created before the member. */
    private volatile List<RaftListener> early = List.of();

    private volatile boolean deferred;

    ListenerBeans(ObjectProvider<RaftListener> beans, Duration patience) {
        this.beans = beans;
        this.patience = patience;
    }

    /** The listeners for the member whose bean is being created. */
    List<RaftListener> forMember() {
        try {
            early = beans.orderedStream().toList();
            if (early.isEmpty()) {
                return early;
            }
        } catch (BeanCreationException e) {
            if (!e.contains(BeanCurrentlyInCreationException.class)) {
                throw e;
            }
            deferred = true;
        }
        // A proxy also forwards the default methods that the interface gains later.
        return List.of((RaftListener) Proxy.newProxyInstance(
                RaftListener.class.getClassLoader(),
                new Class<?>[] {RaftListener.class},
                (proxy, method, arguments) -> forward(method, arguments)));
    }

    private @Nullable Object forward(Method method, Object[] arguments) throws ReflectiveOperationException {
        if (method.getDeclaringClass() == Object.class) {
            return method.invoke(this, arguments);
        }
        for (RaftListener listener : awaitListeners()) {
            try {
                method.invoke(listener, arguments);
            } catch (InvocationTargetException e) {
                LoggerFactory.getLogger(ListenerBeans.class)
                        .error("a listener threw; the member continues", e.getCause());
            }
        }
        return null;
    }

    private List<RaftListener> awaitListeners() {
        try {
            return created.copy()
                    .orTimeout(patience.toMillis(), TimeUnit.MILLISECONDS)
                    .join();
        } catch (CompletionException timeout) {
            if (!deferred && created.complete(early)) {
                LoggerFactory.getLogger(ListenerBeans.class)
                        .warn(
                                "the RaftListener beans have waited {} s for the other beans, and are called now, before"
                                        + " @EventListener methods work. Let no bean wait for a listener while it is created",
                                patience.toSeconds());
            }
            return created.join();
        }
    }

    @Override
    public void afterSingletonsInstantiated() {
        created.complete(deferred ? beans.orderedStream().toList() : early);
    }

    /** Releases the listener thread if the application fails to start. */
    @Override
    public void destroy() {
        created.complete(List.of());
    }
}
