package dev.coracle.spring;

import dev.coracle.GroupType;
import dev.coracle.RaftHost;
import dev.coracle.Shards;
import java.util.List;
import java.util.Map;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.ResolvableType;
import org.springframework.core.env.Environment;

/** Registers a {@link Shards} bean for each name under {@code coracle.host.shards}, such as {@code cartsShards}. */
record ShardsBeanRegistrar(Environment environment) implements BeanFactoryPostProcessor {
    @Override
    public void postProcessBeanFactory(ConfigurableListableBeanFactory beans) {
        Map<String, String> sets = Binder.get(environment)
                .bind(HostProperties.PREFIX + ".shards", Bindable.mapOf(String.class, String.class))
                .orElse(Map.of());
        for (String set : sets.keySet()) {
            if (!beans.containsBean(set + "Shards") && beans instanceof BeanDefinitionRegistry registry) {
                RootBeanDefinition definition = new RootBeanDefinition(Shards.class, () -> shards(set, beans));
                definition.setTargetType(typeOf(set, beans));
                definition.setDependsOn(beans.getBeanNamesForType(RaftHost.class, true, false));
                registry.registerBeanDefinition(set + "Shards", definition);
            }
        }
    }

    /**
     * Returns the generic type of the {@code Shards} bean for the named set of shards.
     *
     * <p>The type arguments are copied from the definition of a {@code GroupType} bean: either the only such bean, or
     * the one whose bean name equals the set's name. {@code GroupType.name()} cannot be used for the match, because
     * beans must not be instantiated this early.
     */
    private static ResolvableType typeOf(String set, ConfigurableListableBeanFactory beans) {
        String[] names = beans.getBeanNamesForType(GroupType.class, true, false);
        for (String name : names) {
            if ((names.length == 1 || name.equals(set)) && beans.containsBeanDefinition(name)) {
                ResolvableType type =
                        beans.getMergedBeanDefinition(name).getResolvableType().as(GroupType.class);
                if (type.resolveGeneric(0) != null && type.resolveGeneric(1) != null) {
                    return ResolvableType.forClassWithGenerics(Shards.class, type.getGeneric(0), type.getGeneric(1));
                }
            }
        }
        return ResolvableType.forClass(Shards.class);
    }

    /**
     * Returns the client for the named set of shards. A matching {@code GroupType} bean must exist, because the host's
     * startup has already checked that.
     */
    private static Shards<?, ?> shards(String set, ConfigurableListableBeanFactory beans) {
        List<GroupType<?, ?, ?>> types = beans.getBeanProvider(GroupType.class).stream()
                .<GroupType<?, ?, ?>>map(each -> each)
                .toList();
        List<String> names = types.stream().map(GroupType::name).toList();
        String name = ShardCountProperties.typeOf(set, names).orElseThrow();
        return beans.getBean(RaftHost.class).shards(name, types.get(names.indexOf(name)));
    }
}
