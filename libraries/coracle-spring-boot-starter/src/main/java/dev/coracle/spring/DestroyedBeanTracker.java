package dev.coracle.spring;

import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;

/**
 * Detects that Spring has begun to destroy a singleton, or a bean that the singleton depends on. Spring keeps returning
 * such beans until the context is closed.
 *
 * <p>Each singleton gets a marker as a dependent, because Spring removes a bean's dependents before it destroys the bean.
 * A destruction callback would not do: it would also report the beans that have nothing to close, which commands from
 * {@code @PreDestroy} methods can still use.
 */
final class DestroyedBeanTracker implements BeanPostProcessor {
    private static final String MARKER = "coracleDestructionMarker#";

    private final ConfigurableListableBeanFactory beans;
    private final Set<String> marked = ConcurrentHashMap.newKeySet();

    DestroyedBeanTracker(ConfigurableListableBeanFactory beans) {
        this.beans = beans;
    }

    /** Returns whether a bean has dependents other than its marker. */
    static boolean isInjected(String name, ConfigurableListableBeanFactory beans) {
        return Stream.of(beans.getDependentBeans(name)).anyMatch(dependent -> !dependent.startsWith(MARKER));
    }

    @Override
    public Object postProcessAfterInitialization(Object bean, @Nullable String name) {
        // Some libraries initialize objects without a name.
        if (name != null && beans.containsBeanDefinition(name) && !beans.containsSingleton(name)) {
            beans.registerDependentBean(name, MARKER + name);
            marked.add(name);
        }
        return bean;
    }

    boolean isDestroyed(String name) {
        return marked.contains(name) && !List.of(beans.getDependentBeans(name)).contains(MARKER + name);
    }
}
