package dev.coracle.spring;

import dev.coracle.RaftListener;
import dev.coracle.node.text.LogText;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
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
import org.springframework.context.support.AbstractApplicationContext;

/**
 * Forwards the Raft member's notifications to the application's {@link RaftListener} beans.
 *
 * <p>The listener beans are created before the member, unless one of them depends on the member. Notifications wait
 * until all beans exist, but only for a short time. A listener may therefore run, and publish Spring events, before
 * Spring has registered the {@code @EventListener} methods. Those events are replayed later.
 */
final class ListenerBeanNotifier implements SmartInitializingSingleton, DisposableBean {
    /**
     * The maximum time for which notifications to {@link RaftListener} beans are delayed while other beans are being
     * created. The delay is limited because the creation of a bean may itself be waiting for a notification.
     */
    static final Duration PATIENCE = Duration.ofSeconds(2);

    private final ObjectProvider<RaftListener> beans;
    private final StartupEventBuffer earlyEvents;
    private final Duration patience;
    private final CompletableFuture<List<RaftListener>> created = new CompletableFuture<>();

    /**
     * The {@link RaftListener} beans, if they could be created before the Raft member. Empty if one of them depends on
     * the member.
     */
    private volatile List<RaftListener> early = List.of();

    private volatile boolean deferred;

    ListenerBeanNotifier(ObjectProvider<RaftListener> beans, AbstractApplicationContext context, Duration patience) {
        this.beans = beans;
        earlyEvents = new StartupEventBuffer(context);
        context.addApplicationListener(earlyEvents);
        this.patience = patience;
    }

    /**
     * Returns the listeners to register with the Raft member that is being created: a single proxy that forwards to all
     * {@link RaftListener} beans, or an empty list if there are no such beans.
     */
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
        // Use a dynamic proxy, so that methods added to RaftListener in the future are forwarded automatically.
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
                method.invoke(listener, arguments);
            } catch (InvocationTargetException e) {
                LoggerFactory.getLogger(ListenerBeanNotifier.class)
                        .error(
                                "a listener threw; the member continues",
                                LogText.loggable(Objects.requireNonNullElse(e.getCause(), e)));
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
                earlyEvents.startRecording();
                created.complete(early);
            }
            return created.join();
        }
    }

    @Override
    public void afterSingletonsInstantiated() {
        earlyEvents.replay();
        created.complete(deferred ? beans.orderedStream().toList() : early);
    }

    /**
     * Unblocks the Raft member's listener thread, which would otherwise keep waiting for the beans if the application
     * fails to start.
     */
    @Override
    public void destroy() {
        created.complete(List.of());
    }
}
