package dev.coracle.spring;

import dev.coracle.Proposer;
import dev.coracle.RaftClient;
import dev.coracle.RequestObserver;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.DependencyDescriptor;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Condition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Scope;
import org.springframework.core.ResolvableType;
import org.springframework.core.type.AnnotatedTypeMetadata;

/**
 * Auto-configuration that provides a {@link RaftClient} if {@code coracle.client.addresses} is set. The bean is a
 * prototype, because only the injection point knows the command and result types. Injection points with the same types
 * share one client.
 */
@AutoConfiguration
@Conditional(RaftClientAutoConfiguration.HasAddresses.class)
@ConditionalOnMissingBean(RaftClient.class)
@EnableConfigurationProperties(RaftProperties.class)
class RaftClientAutoConfiguration implements DisposableBean {
    /** Matches if client addresses are set. Unlike {@code ConditionalOnProperty}, it also matches a YAML list. */
    static final class HasAddresses implements Condition {
        @Override
        public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
            return Binder.get(context.getEnvironment())
                    .bind(ConfigurableRaftGroup.APPLICATION.nameOf(RaftProperties.Client.ADDRESSES), String[].class)
                    .isBound();
        }
    }

    private final Map<String, RaftClient<?, ?>> clients = new ConcurrentHashMap<>();

    @Bean
    @Scope(BeanDefinition.SCOPE_PROTOTYPE)
    RaftClient<?, ?> raftClient(DependencyDescriptor target, RaftProperties properties, ListableBeanFactory beans) {
        ResolvableType type = target.getResolvableType().as(Proposer.class);
        CodecResolver codecs = new CodecResolver(
                beans, type, target.toString(), "declare it with type arguments, such as RaftClient<Long, Long>");
        RaftClient.Builder<Object, Object> builder = RaftClient.builder(codecs.commands(), codecs.plainResults());
        properties.applyTo(builder, ConfigurableRaftGroup.APPLICATION);
        codecs.versions().ifAvailable(versions -> builder.commandVersion(versions::neededBy));
        return clients.computeIfAbsent(type.toString(), key -> {
            SslBundleConfigurer.secure(
                    builder, ConfigurableRaftGroup.APPLICATION, properties, () -> beans.getBean(SslBundles.class));
            beans.getBeanProvider(RequestObserver.class).ifUnique(builder::requestObserver);
            return builder.open();
        });
    }

    @Override
    public void destroy() {
        clients.values().forEach(RaftClient::close);
    }
}
