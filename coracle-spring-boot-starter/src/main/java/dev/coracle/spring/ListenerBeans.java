package dev.coracle.spring;

import dev.coracle.RaftListener;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.BeanCreationException;
import org.springframework.beans.factory.BeanCurrentlyInCreationException;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;

/**
 * Connects the {@link RaftListener} beans to the member. They are created before it, unless one of them depends on it. In that
 * case the member's listener thread waits until all beans exist; events do not queue up meanwhile.
 */
final class ListenerBeans implements SmartInitializingSingleton, DisposableBean {
    private final ObjectProvider<RaftListener> beans;
    private final CompletableFuture<List<RaftListener>> created = new CompletableFuture<>();
    private boolean deferred;

    ListenerBeans(ObjectProvider<RaftListener> beans) {
        this.beans = beans;
    }

    /** The listeners for the member whose bean is being created. */
    List<RaftListener> forMember() {
        try {
            return beans.orderedStream().toList();
        } catch (BeanCreationException e) {
            if (!e.contains(BeanCurrentlyInCreationException.class)) {
                throw e;
            }
            deferred = true;
            // A proxy also forwards the default methods that the interface gains later.
            return List.of((RaftListener) Proxy.newProxyInstance(
                    RaftListener.class.getClassLoader(),
                    new Class<?>[] {RaftListener.class},
                    (proxy, method, arguments) -> forward(method, arguments)));
        }
    }

    private @Nullable Object forward(Method method, Object[] arguments) throws ReflectiveOperationException {
        if (method.getDeclaringClass() == Object.class) {
            return method.invoke(this, arguments);
        }
        for (RaftListener listener : created.join()) {
            try {
                method.invoke(listener, arguments);
            } catch (InvocationTargetException e) {
                LoggerFactory.getLogger(ListenerBeans.class)
                        .error("a listener threw; the member continues", e.getCause());
            }
        }
        return null;
    }

    @Override
    public void afterSingletonsInstantiated() {
        if (deferred) {
            created.complete(beans.orderedStream().toList());
        }
    }

    /** Releases the listener thread if the application fails to start. */
    @Override
    public void destroy() {
        created.complete(List.of());
    }
}
