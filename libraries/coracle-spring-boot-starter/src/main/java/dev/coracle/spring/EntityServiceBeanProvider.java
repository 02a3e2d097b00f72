package dev.coracle.spring;

import dev.coracle.entities.EntityHost;
import dev.coracle.entities.Task;
import dev.coracle.entities.TaskHandler;
import dev.coracle.spring.ApplicationStateReporter.State;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.Lifecycle;

/**
 * Supplies Spring beans to entities, as services and task handlers. Spring does not see those beans as dependencies of
 * the host, so they may themselves depend on the host.
 *
 * <p>The thread that runs entity commands never creates a singleton, because the bean's initialization may be slow or
 * may itself wait for an entity command. While the application context is starting, only fully initialized singletons
 * are available. Afterward, a lazy bean is created on a background thread. Stopped and destroyed beans are not
 * available, so their commands wait for the next leader.
 */
final class EntityServiceBeanProvider implements EntityHost.Container, SmartInitializingSingleton {
    static final String BEAN_NAME = "coracleEntityBeanContainer";

    private final ApplicationStateReporter application;
    private final DestroyedBeanTracker destroyed;
    private final ConfigurableListableBeanFactory beans;

    /** A cache of singleton beans by type. It keeps them available while the application context closes. */
    private final Map<Class<?>, Object> singletons = new ConcurrentHashMap<>();

    /**
     * The background bean lookups, by type. A lookup starts when an entity command first asks for a service type that
     * has no fully initialized singleton.
     */
    private final Map<Class<?>, CompletableFuture<?>> firstLookups = new ConcurrentHashMap<>();

    private volatile Map<Task<?, ?>, TaskHandlerBean<?, ?>> handlers = Map.of();
    private volatile boolean beansExist;

    EntityServiceBeanProvider(ConfigurableListableBeanFactory beans, DestroyedBeanTracker destroyed) {
        this.beans = beans;
        this.destroyed = destroyed;
        application = ApplicationStateReporter.of(beans);
    }

    @Override
    public void afterSingletonsInstantiated() {
        Map<Task<?, ?>, TaskHandlerBean<?, ?>> found = new HashMap<>();
        beans.getBeansOfType(TaskHandlerBean.class).forEach((name, bean) -> {
            if (found.put(bean.task(), bean) != null) {
                throw new IllegalStateException("the TaskHandlerBean " + name + " is not the only one for the task \""
                        + bean.task().name() + "\"; remove one of them");
            }
        });
        if (!found.isEmpty() && !DestroyedBeanTracker.isInjected(BEAN_NAME, beans)) {
            LoggerFactory.getLogger(EntityServiceBeanProvider.class)
                    .warn("no host uses the TaskHandlerBeans; inject the EntityHost.Container bean where you build your"
                            + " RaftHost, and pass it to EntityHost.of(builder).container");
        }
        handlers = found;
        beansExist = true;
    }

    @Override
    public boolean isReady(Class<?> type) {
        State state = application.state();
        if ((state == State.STARTING || state == State.STOPPED) && isShutDown(type)) {
            return false;
        }
        if (singletons.containsKey(type) || (!firstLookups.containsKey(type) && rememberIfFinished(type))) {
            return true;
        }
        return beansExist
                && state != State.STOPPED
                && firstLookups.computeIfAbsent(type, this::startLookup).isDone();
    }

    private boolean isShutDown(Class<?> type) {
        return candidates(type).stream()
                .anyMatch(name -> destroyed.isDestroyed(name)
                        || (application.state() == State.STOPPED
                                && beans.getSingleton(name) instanceof Lifecycle bean
                                && !bean.isRunning()));
    }

    /** Returns the name of the primary bean of a type if there is one, and otherwise the names of all its beans. */
    private List<String> candidates(Class<?> type) {
        List<String> all = List.of(beans.getBeanNamesForType(type, true, false));
        List<String> primary = all.stream()
                .filter(name -> beans.containsBeanDefinition(name)
                        && beans.getMergedBeanDefinition(name).isPrimary())
                .toList();
        return primary.isEmpty() ? all : primary;
    }

    /**
     * Caches the bean of the given type if it is a fully initialized singleton, and returns whether it did. Among
     * several beans, uses the primary one.
     */
    private boolean rememberIfFinished(Class<?> type) {
        List<String> names = candidates(type);
        Object bean = names.size() == 1 && beans.containsSingleton(names.get(0)) ? beans.getBean(names.get(0)) : null;
        // The bean may be a proxy that is not an instance of the type in its bean definition.
        if (!type.isInstance(bean)) {
            return false;
        }
        singletons.put(type, bean);
        return true;
    }

    private CompletableFuture<?> startLookup(Class<?> type) {
        return CompletableFuture.runAsync(() -> lookUp(type), task -> {
            Thread thread = new Thread(null, task, "coracle-service-lookup", 0, false);
            thread.setContextClassLoader(beans.getBeanClassLoader());
            thread.setDaemon(true);
            thread.start();
        });
    }

    @Override
    public <T> @Nullable T service(Class<T> type) {
        Object known = singletons.get(type);
        if (known != null) {
            return type.cast(known);
        }
        CompletableFuture<?> first = firstLookups.get(type);
        if (first != null && first.isCompletedExceptionally()) {
            // The background lookup of the bean failed. Fail the current entity command with that exception, and let
            // the next command retry the lookup.
            firstLookups.remove(type, first);
            first.join();
        }
        return lookUp(type);
    }

    private <T> @Nullable T lookUp(Class<T> type) {
        T bean = beans.getBeanProvider(type).getIfAvailable();
        if (bean != null
                && Stream.of(BeanFactoryUtils.beanNamesForTypeIncludingAncestors(beans, type))
                        .allMatch(beans::isSingleton)) {
            singletons.put(type, bean);
        }
        return bean;
    }

    @Override
    public boolean isRunning() {
        return application.isRunning() || (beansExist && application.state() == State.STARTING);
    }

    @Override
    @SuppressWarnings("unchecked") // The cast is safe, because each handler is stored under the task that it handles.
    public <S, I> @Nullable TaskHandler<S, I> handler(Task<S, I> task) {
        return (TaskHandler<S, I>) handlers.get(task);
    }
}
