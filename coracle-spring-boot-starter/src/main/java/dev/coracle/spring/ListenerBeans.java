package dev.coracle.spring;

import dev.coracle.RaftListener;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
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
import org.springframework.context.ApplicationEvent;
import org.springframework.context.event.ApplicationListenerMethodAdapter;
import org.springframework.context.support.AbstractApplicationContext;
import org.springframework.core.ResolvableType;
import org.springframework.core.annotation.AnnotationAwareOrderComparator;

/**
 * Connects the {@link RaftListener} beans to the member. The listeners are created before the member, unless one of them depends
 * on the member. The member's listener thread waits briefly for all other beans to exist. If the listeners are called earlier,
 * the Spring events that they publish are passed to the {@code @EventListener} methods once those are registered.
 */
final class ListenerBeans implements SmartInitializingSingleton, DisposableBean {
    /**
     * How long the listeners wait for the other beans to be created. The wait is limited, since one of those beans may
     * be waiting for a listener.
     */
    static final Duration PATIENCE = Duration.ofSeconds(2);

    private final ObjectProvider<RaftListener> beans;
    private final AbstractApplicationContext context;
    private final Duration patience;
    private final CompletableFuture<List<RaftListener>> created = new CompletableFuture<>();

    /** The listeners if they were created before the member. */
    private volatile List<RaftListener> early = List.of();

    private volatile boolean deferred;

    /**
     * The Spring events that were published too early, each with the event listeners that have received it. Null once all beans
     * exist. Guarded by this object.
     */
    private @Nullable Map<ApplicationEvent, List<Object>> missed = new LinkedHashMap<>();

    ListenerBeans(ObjectProvider<RaftListener> beans, AbstractApplicationContext context, Duration patience) {
        this.beans = beans;
        this.context = context;
        this.patience = patience;
    }

    /** Returns the listeners for the member whose bean is being created. */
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

    private @Nullable Object forward(Method method, Object[] arguments) throws Exception {
        if (method.getDeclaringClass() == Object.class) {
            return method.invoke(this, arguments);
        }
        for (RaftListener listener : awaitListeners()) {
            try {
                List<Object> reached = eventListeners();
                EarlyEvents.capture(event -> remember(event, reached), () -> method.invoke(listener, arguments));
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
            if (!deferred) {
                created.complete(early);
            }
            return created.join();
        }
    }

    private List<Object> eventListeners() {
        try {
            return List.copyOf(context.getApplicationListeners());
        } catch (RuntimeException concurrentRegistration) {
            // Spring's collection is not thread-safe. A duplicate event is better than a lost one.
            return List.of();
        }
    }

    private synchronized void remember(ApplicationEvent event, List<Object> reached) {
        if (missed != null) {
            missed.put(event, reached);
        }
    }

    /** Replays the missed events. Holds the lock meanwhile, so that a listener's newer events come after them. */
    @Override
    public synchronized void afterSingletonsInstantiated() {
        if (missed != null) {
            missed.forEach((event, reached) -> eventListeners().stream()
                    .filter(listener -> !reached.contains(listener))
                    .sorted(AnnotationAwareOrderComparator.INSTANCE)
                    .forEach(listener -> replay(event, listener)));
        }
        missed = null;
        created.complete(deferred ? beans.orderedStream().toList() : early);
    }

    private static void replay(ApplicationEvent event, Object listener) {
        try {
            if (listener instanceof ApplicationListenerMethodAdapter method
                    && method.supportsEventType(ResolvableType.forInstance(event))) {
                method.onApplicationEvent(event);
            }
        } catch (RuntimeException e) {
            LoggerFactory.getLogger(ListenerBeans.class).error("an event listener threw; the member continues", e);
        }
    }

    /** Releases the listener thread if the application fails to start. */
    @Override
    public void destroy() {
        created.complete(List.of());
    }
}
