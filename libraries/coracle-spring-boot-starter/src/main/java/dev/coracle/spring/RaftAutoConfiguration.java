package dev.coracle.spring;

import dev.coracle.BackupTarget;
import dev.coracle.Raft;
import dev.coracle.RaftBuilder;
import dev.coracle.RaftListener;
import dev.coracle.RequestObserver;
import dev.coracle.StartException;
import dev.coracle.StateMachine;
import dev.coracle.node.StorageException;
import dev.coracle.node.StorageObserver;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.support.AbstractApplicationContext;
import org.springframework.core.env.Environment;

/**
 * Auto-configuration that starts a Raft member to replicate the application's {@link StateMachine} bean, and provides
 * the member as a {@link Raft} bean.
 *
 * <p>The member starts after the state machine bean has been created, and before the web server and any beans that use
 * the member. It stops in the reverse order, after the web server has handled its last request and those beans have
 * been destroyed.
 */
@AutoConfiguration
@ConditionalOnSingleCandidate(StateMachine.class)
@ConditionalOnProperty(prefix = RaftProperties.PREFIX, name = "enabled", matchIfMissing = true)
@EnableConfigurationProperties(RaftProperties.class)
@Import(PublisherLifecycleGuard.class)
public class RaftAutoConfiguration {
    @Bean
    static StateMachineDoubleCloseGuard coracleDiskMachines() {
        return new StateMachineDoubleCloseGuard();
    }

    @Bean
    ListenerBeanNotifier coracleListeners(ObjectProvider<RaftListener> listeners, AbstractApplicationContext context) {
        return new ListenerBeanNotifier(listeners, context, ListenerBeanNotifier.PATIENCE);
    }

    // Never lazy: a member must run even if no bean uses it.
    @Bean
    @Lazy(false)
    @ConditionalOnMissingBean
    // The casts are safe, because CodecResolver checks the state machine's type arguments at run time.
    @SuppressWarnings("unchecked")
    Raft<?, ?, ?> raft(
            StateMachine<?, ?> machine,
            RaftProperties properties,
            Environment environment,
            ConfigurableListableBeanFactory beans,
            ObjectProvider<SslBundles> bundles,
            ObjectProvider<StorageObserver> observer,
            ObjectProvider<PublisherBean<?>> publishers,
            PublisherLifecycleGuard gate,
            ListenerBeanNotifier listeners,
            ObjectProvider<RaftCustomizer<?, ?, ?>> customizers) {
        try {
            RaftPropertyValidator.run(
                    ConfigurableRaftGroup.APPLICATION,
                    properties,
                    environment,
                    customizers.stream().findAny().isPresent());
            CodecResolver codecs = new CodecResolver(beans, machine);
            RaftBuilder<Object, Object, StateMachine<Object, Object>> builder =
                    Raft.builder((StateMachine<Object, Object>) machine, codecs.commands(), codecs.results());
            properties.applyTo(builder, ConfigurableRaftGroup.APPLICATION);
            builder.addsNoEffects(codecs.addsNoEffects());
            beans.getBeanProvider(BackupTarget.class).ifAvailable(builder::backupTarget);
            SslBundleConfigurer.secure(builder, ConfigurableRaftGroup.APPLICATION, properties, bundles::getObject);
            RaftProperties.set(
                    codecs.versionsOfMember(properties), versions -> builder.commandVersion(versions::neededBy));
            observer.ifUnique(builder::storageObserver);
            beans.getBeanProvider(RequestObserver.class).ifUnique(builder::requestObserver);
            listeners.forMember().forEach(builder::listener);
            publishers.orderedStream().forEach(bean -> addPublisher(builder, bean, gate));
            customizers
                    .orderedStream()
                    .forEach(customizer -> ((RaftCustomizer<Object, Object, StateMachine<Object, Object>>) customizer)
                            .customize(builder));
            Raft<?, ?, ?> raft = builder.applicationRunning(false).start();
            ApplicationStateReporter.of(beans).add(raft::setApplicationRunning);
            return raft;
        } catch (IllegalArgumentException | StartException | StorageException e) {
            throw new MemberNotStartedException("the Raft member", e);
        }
    }

    private static <T> void addPublisher(
            RaftBuilder<?, ?, ?> builder, PublisherBean<T> bean, PublisherLifecycleGuard gate) {
        builder.publisher(bean.topic(), gate.guard(bean));
    }
}
