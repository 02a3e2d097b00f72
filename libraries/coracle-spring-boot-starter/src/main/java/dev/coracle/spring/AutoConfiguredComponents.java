package dev.coracle.spring;

import java.util.List;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.Environment;

/**
 * Describes which components the Spring Boot starter has created. Members, hosts and stores that the application
 * defines as its own beans are not included.
 *
 * @param machine whether the starter runs the application's state machine bean, either in a standalone member or as a
 *     group of a host
 */
record AutoConfiguredComponents(boolean member, boolean host, boolean machine, boolean client, boolean store) {
    static AutoConfiguredComponents of(ConfigurableListableBeanFactory beans) {
        boolean member = beans.containsBeanDefinition("raft")
                && List.of(beans.getBeanNamesForType(RaftAutoConfiguration.class, true, false))
                        .contains(String.valueOf(beans.getBeanDefinition("raft").getFactoryBeanName()));
        return new AutoConfiguredComponents(
                member,
                has(beans, RaftHostAutoConfiguration.class),
                member || has(beans, StateMachineGroup.class),
                has(beans, RaftClientAutoConfiguration.class) || beans.containsBeanDefinition("coracleHostClient"),
                has(beans, StoreProperties.Shared.class));
    }

    private static boolean has(ConfigurableListableBeanFactory beans, Class<?> type) {
        return beans.getBeanNamesForType(type, true, false).length > 0;
    }

    /**
     * Returns whether the property {@code PREFIX.enabled} is false. The property is read as a string rather than a
     * boolean, so that a malformed value does not fail the startup.
     */
    static boolean isTurnedOff(String prefix, Environment environment) {
        return Binder.get(environment)
                .bind(prefix + ".enabled", String.class)
                .orElse("")
                .matches("(?i)false|off|no|0");
    }
}
