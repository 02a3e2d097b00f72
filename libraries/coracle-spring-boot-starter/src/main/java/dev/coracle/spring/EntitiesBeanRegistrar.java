package dev.coracle.spring;

import dev.coracle.HostClient;
import dev.coracle.RaftHost;
import dev.coracle.entities.Entities;
import dev.coracle.entities.EntityType;
import java.util.List;
import java.util.stream.Stream;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.core.ResolvableType;
import org.springframework.core.env.Environment;

/**
 * Registers an {@link Entities} bean for each {@link EntityType} bean, such as {@code accountsEntities} for
 * {@code accounts}.
 */
record EntitiesBeanRegistrar(Environment environment) implements BeanFactoryPostProcessor {
    private static final String SUFFIX = "Entities";

    @Override
    public void postProcessBeanFactory(ConfigurableListableBeanFactory beans) {
        // Collect the entity types that lack an Entities bean before registering any bean. Two entity types can share a
        // state class, and a bean just registered for the first would make the second appear to have one already.
        List<String> types = Stream.of(beans.getBeanNamesForType(EntityType.class, true, false))
                .filter(name -> !hasOwnEntities(name, beans))
                .toList();
        String[] hosts = beans.getBeanNamesForType(RaftHost.class, true, false);
        String[] sources = hosts.length > 0 ? hosts : beans.getBeanNamesForType(HostClient.class, true, false);
        for (String name : types) {
            if (sources.length == 0) {
                requireTurnedOff(name);
            } else if (beans instanceof BeanDefinitionRegistry registry) {
                RootBeanDefinition definition = new RootBeanDefinition(
                        Entities.class, () -> hosts.length > 0 ? onHost(name, beans) : remote(name, beans));
                definition.setTargetType(typeOf(name, beans));
                definition.setDependsOn(sources);
                registry.registerBeanDefinition(name + SUFFIX, definition);
            }
        }
    }

    private static boolean hasOwnEntities(String name, ConfigurableListableBeanFactory beans) {
        ResolvableType type = typeOf(name, beans);
        return beans.containsBean(name + SUFFIX)
                || (type.resolveGeneric(0) != null && beans.getBeanNamesForType(type, true, false).length > 0);
    }

    /**
     * Returns the generic type {@code Entities<S>} that corresponds to the named {@code EntityType<S>} bean. The state
     * class is read from the bean definition, because beans must not be instantiated during bean factory
     * post-processing.
     */
    private static ResolvableType typeOf(String name, ConfigurableListableBeanFactory beans) {
        Class<?> state = beans.containsBeanDefinition(name)
                ? beans.getMergedBeanDefinition(name)
                        .getResolvableType()
                        .as(EntityType.class)
                        .resolveGeneric(0)
                : beans.getBean(name, EntityType.class).stateClass();
        return state == null
                ? ResolvableType.forClass(Entities.class)
                : ResolvableType.forClassWithGenerics(Entities.class, state);
    }

    private void requireTurnedOff(String name) {
        if (!AutoConfiguredComponents.isTurnedOff(RaftProperties.PREFIX, environment)
                && !AutoConfiguredComponents.isTurnedOff(HostProperties.PREFIX, environment)) {
            throw notStarted(
                    name,
                    new IllegalArgumentException("it needs hosts; set coracle.host.enabled to true to run one"
                            + " in this process, or coracle.client.addresses to reach others"));
        }
    }

    private static Entities<?> onHost(String name, ConfigurableListableBeanFactory beans) {
        EntityType<?> type = beans.getBean(name, EntityType.class);
        RaftHost host = beans.getBean(RaftHost.class);
        try {
            return Entities.of(host, type);
        } catch (IllegalArgumentException e) {
            boolean lacksProperty =
                    AutoConfiguredComponents.of(beans).host() && !host.types().contains(type.name());
            throw notStarted(name, lacksProperty ? EntityGroupTypes.lacksShards(type.name()) : e);
        }
    }

    private static Entities<?> remote(String name, ConfigurableListableBeanFactory beans) {
        EntityType<?> type = beans.getBean(name, EntityType.class);
        return LazyEntityClient.of(beans.getBean(HostClient.class), type);
    }

    private static MemberNotStartedException notStarted(String name, IllegalArgumentException reason) {
        return new MemberNotStartedException("the EntityType bean " + name, reason);
    }
}
