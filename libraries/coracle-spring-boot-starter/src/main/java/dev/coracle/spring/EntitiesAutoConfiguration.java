package dev.coracle.spring;

import dev.coracle.GroupType;
import dev.coracle.HostClient;
import dev.coracle.RaftHost;
import dev.coracle.RequestObserver;
import dev.coracle.entities.EntityHost;
import dev.coracle.entities.EntityType;
import java.util.List;
import java.util.Optional;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.AnyNestedCondition;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Import;
import org.springframework.core.env.Environment;

/**
 * Auto-configuration that runs the application's {@link EntityType} beans on its host, or connects to remote hosts at
 * {@code coracle.client.addresses}.
 */
@AutoConfiguration(after = RaftHostAutoConfiguration.class)
@ConditionalOnClass(name = EntityGroupTypes.TYPE_CLASS)
@Import(ApplicationStateReporter.class)
@Conditional(EntitiesAutoConfiguration.MayHaveEntities.class)
@EnableConfigurationProperties(RaftProperties.class)
class EntitiesAutoConfiguration {
    static final class MayHaveEntities extends AnyNestedCondition {
        MayHaveEntities() {
            super(ConfigurationPhase.REGISTER_BEAN);
        }

        @ConditionalOnBean(type = EntityGroupTypes.TYPE_CLASS)
        static final class HasEntityType {}

        @ConditionalOnBean({RaftHostAutoConfiguration.class, RaftHostCustomizer.class})
        static final class HasCustomizedHost {}
    }

    @Bean
    static EntitiesBeanRegistrar coracleEntitiesBeans(Environment environment) {
        return new EntitiesBeanRegistrar(environment);
    }

    // This bean supplies Spring beans to entities. An application that builds its own RaftHost can inject it and pass
    // it to EntityHost.container().
    @Bean(EntityServiceBeanProvider.BEAN_NAME)
    @ConditionalOnBean(RaftHost.class)
    EntityServiceBeanProvider coracleEntityBeanContainer(
            ConfigurableListableBeanFactory beans, DestroyedBeanTracker destroyed) {
        return new EntityServiceBeanProvider(beans, destroyed);
    }

    @Bean
    @ConditionalOnBean(RaftHost.class)
    static DestroyedBeanTracker coracleDestroyedBeans(ConfigurableListableBeanFactory beans) {
        return new DestroyedBeanTracker(beans);
    }

    /** Reports the application's state to a host that the application has built with the container bean. */
    @Bean
    @ConditionalOnBean(RaftHost.class)
    @ConditionalOnMissingBean(RaftHostAutoConfiguration.class)
    static BeanPostProcessor coracleOwnHostDetector(ConfigurableListableBeanFactory beans) {
        return new BeanPostProcessor() {
            @Override
            public Object postProcessAfterInitialization(Object bean, String name) {
                if (bean instanceof RaftHost host
                        && DestroyedBeanTracker.isInjected(EntityServiceBeanProvider.BEAN_NAME, beans)) {
                    ApplicationStateReporter.of(beans).add(host::setApplicationRunning);
                }
                return bean;
            }
        };
    }

    @Bean
    @ConditionalOnBean(RaftHostAutoConfiguration.class)
    EntityGroupTypes coracleEntityGroups(
            List<EntityType<?>> types, EntityServiceBeanProvider container, HostProperties properties) {
        return new EntityGroupTypes(
                types.stream().<GroupType<?, ?, ?>>map(EntityType::groupType).toList(),
                builder -> configure(EntityHost.of(builder).container(container), properties));
    }

    private static void configure(EntityHost host, HostProperties properties) {
        try {
            Optional.ofNullable(properties.taskHandoverTimeout()).ifPresent(host::taskHandoverTimeout);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(
                    String.valueOf(e.getMessage())
                            .replace("taskHandoverTimeout", HostProperties.PREFIX + ".task-handover-timeout"),
                    e);
        }
    }

    @Bean
    @Conditional(RaftClientAutoConfiguration.HasAddresses.class)
    @ConditionalOnMissingBean({RaftHost.class, HostClient.class})
    HostClient coracleHostClient(
            RaftProperties properties, ObjectProvider<SslBundles> bundles, ObjectProvider<RequestObserver> observer) {
        try {
            HostClient.Builder builder = HostClient.builder();
            properties.applyTo(builder);
            SslBundleConfigurer.secure(builder, properties, bundles::getObject);
            observer.ifUnique(builder::requestObserver);
            return builder.open();
        } catch (IllegalArgumentException e) {
            throw new MemberNotStartedException(
                    "the client of the entities", ConfigurableRaftGroup.APPLICATION.renamed(e));
        }
    }
}
