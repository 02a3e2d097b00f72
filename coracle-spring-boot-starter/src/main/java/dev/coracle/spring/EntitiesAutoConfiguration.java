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
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.core.env.Environment;

/**
 * Auto-configuration that runs the application's {@link EntityType} beans on its host, or connects to remote hosts at
 * {@code coracle.client.addresses}.
 */
@AutoConfiguration(after = RaftHostAutoConfiguration.class)
@ConditionalOnClass(name = EntityGroupTypes.TYPE_CLASS)
@ConditionalOnBean(type = EntityGroupTypes.TYPE_CLASS)
@EnableConfigurationProperties(RaftProperties.class)
class EntitiesAutoConfiguration {
    @Bean
    static EntitiesBeanRegistrar coracleEntitiesBeans(Environment environment) {
        return new EntitiesBeanRegistrar(environment);
    }

    // This bean supplies Spring beans to entities. An application that builds its own RaftHost can inject it and pass
    // it to EntityHost.container().
    @Bean(EntityServiceBeanProvider.BEAN_NAME)
    @ConditionalOnBean(RaftHost.class)
    EntityServiceBeanProvider coracleEntityBeanContainer(ConfigurableApplicationContext context) {
        return new EntityServiceBeanProvider(context);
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
