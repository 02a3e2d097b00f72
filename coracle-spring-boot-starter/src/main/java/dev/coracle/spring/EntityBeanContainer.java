package dev.coracle.spring;

import dev.coracle.entities.EntityHost;
import dev.coracle.entities.Task;
import dev.coracle.entities.TaskHandler;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.event.ContextClosedEvent;

/**
 * Supplies the context's beans to entities, as services and task handlers. The host does not depend on those beans, so they
 * may depend on the host.
 *
 * <p>While the context starts, only finished singletons are looked up. Creating a bean on a shard's thread could otherwise
 * deadlock with the starting thread, which may be waiting for that shard.
 */
final class EntityBeanContainer
        implements EntityHost.Container,
                SmartInitializingSingleton,
                ApplicationListener<ContextClosedEvent>,
                DisposableBean {
    private final ConfigurableApplicationContext context;
    private final ConfigurableListableBeanFactory beans;

    /** The singletons that have been looked up, which stay available while the context closes. */
    private final Map<Class<?>, Object> singletons = new ConcurrentHashMap<>();

    private volatile Map<Task<?, ?>, TaskHandlerBean<?, ?>> handlers = Map.of();
    private volatile boolean isRunning;

    EntityBeanContainer(ConfigurableApplicationContext context) {
        this.context = context;
        beans = context.getBeanFactory();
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
        handlers = found;
        isRunning = true;
    }

    @Override
    public boolean isReady(Class<?> type) {
        if (isRunning || singletons.containsKey(type)) {
            return true;
        }
        List<String> all = List.of(beans.getBeanNamesForType(type, true, false));
        List<String> names = all.size() == 1
                ? all
                : all.stream()
                        .filter(name -> beans.containsBeanDefinition(name)
                                && beans.getMergedBeanDefinition(name).isPrimary())
                        .toList();
        boolean isFinished = names.size() == 1 && beans.containsSingleton(names.get(0));
        if (isFinished) {
            singletons.put(type, beans.getBean(names.get(0)));
        }
        return isFinished;
    }

    @Override
    public <T> @Nullable T service(Class<T> type) {
        Object known = singletons.get(type);
        if (known != null) {
            return type.cast(known);
        }
        T bean = beans.getBeanProvider(type).getIfAvailable();
        if (bean != null && Stream.of(beans.getBeanNamesForType(type)).allMatch(beans::isSingleton)) {
            singletons.put(type, bean);
        }
        return bean;
    }

    @Override
    public boolean isRunning() {
        return isRunning;
    }

    @Override
    @SuppressWarnings("unchecked") // A bean is stored under its own task.
    public <S, I> @Nullable TaskHandler<S, I> handler(Task<S, I> task) {
        return (TaskHandler<S, I>) handlers.get(task);
    }

    @Override
    public void onApplicationEvent(ContextClosedEvent event) {
        // Ignore the closing of a child context, such as the management server's context.
        if (event.getApplicationContext().equals(context)) {
            destroy();
        }
    }

    @Override
    public void destroy() {
        isRunning = false;
    }
}
