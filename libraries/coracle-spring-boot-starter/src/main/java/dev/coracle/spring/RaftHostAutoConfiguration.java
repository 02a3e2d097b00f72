package dev.coracle.spring;

import dev.coracle.BackupTarget;
import dev.coracle.GroupType;
import dev.coracle.Raft;
import dev.coracle.RaftHost;
import dev.coracle.RaftHostBuilder;
import dev.coracle.RequestObserver;
import dev.coracle.Shards;
import dev.coracle.StartException;
import dev.coracle.StateMachine;
import dev.coracle.internal.access.FrameworkAccess;
import dev.coracle.node.StorageException;
import dev.coracle.node.StorageObserver;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Condition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.env.Environment;
import org.springframework.core.type.AnnotatedTypeMetadata;
import org.springframework.util.FileSystemUtils;

/**
 * Auto-configuration that starts a {@link RaftHost} if {@code coracle.host.enabled} is true. The host runs Raft groups
 * for the application's {@link StateMachine}, {@code EntityType} and {@link GroupType} beans, and for Coracle's
 * key-value store. The host starts before the beans that use it, and stops after them.
 */
@AutoConfiguration(before = {RaftAutoConfiguration.class, StoreAutoConfiguration.class})
@Conditional(RaftHostAutoConfiguration.Requested.class)
@ConditionalOnMissingBean(RaftHost.class)
@EnableConfigurationProperties({RaftProperties.class, HostProperties.class})
@Import(PublisherLifecycleGuard.class)
public class RaftHostAutoConfiguration {
    static final class Requested implements Condition {
        @Override
        public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
            Binder binder = Binder.get(context.getEnvironment());
            return binder.bind(HostProperties.PREFIX + ".enabled", Boolean.class)
                            .orElse(false)
                    && binder.bind(ConfigurableRaftGroup.APPLICATION.nameOf("enabled"), Boolean.class)
                            .orElse(true);
        }
    }

    @Bean
    @ConditionalOnMissingBean(Shards.class)
    static ShardsBeanRegistrar coracleShardsBeans(Environment environment) {
        return new ShardsBeanRegistrar(environment);
    }

    // Never lazy: a host must run even if no bean uses it.
    @Bean
    @Lazy(false)
    RaftHost raftHost(
            RaftProperties properties,
            HostProperties hostProperties,
            Environment environment,
            ConfigurableListableBeanFactory beans,
            ObjectProvider<StateMachineGroup> machine,
            ObjectProvider<ListenerBeanNotifier> listeners,
            ObjectProvider<GroupType<?, ?, ?>> types,
            ObjectProvider<EntityGroupTypes> entities,
            ObjectProvider<StoreGroupTypeSupplier> store,
            ObjectProvider<SslBundles> bundles,
            ObjectProvider<StorageObserver> observer,
            ObjectProvider<RequestObserver> requestObserver,
            ObjectProvider<BackupTarget> backupTarget,
            ObjectProvider<PublisherBean<?>> publishers,
            PublisherLifecycleGuard gate,
            ObjectProvider<HostMetricsObserverHolder> metrics,
            ObjectProvider<RaftHostCustomizer> customizers) {
        try {
            boolean isCustomized = customizers.stream().findAny().isPresent();
            RaftPropertyValidator.run(ConfigurableRaftGroup.APPLICATION, properties, environment, isCustomized);
            RaftHostBuilder builder = RaftHost.builder();
            HostPropertiesMapper.applyTo(builder, properties);
            SslBundleConfigurer.secure(builder, properties, bundles::getObject);
            observer.ifUnique(builder::storageObserver);
            requestObserver.ifUnique(builder::requestObserver);
            backupTarget.ifAvailable(builder::backupTarget);
            metrics.ifUnique(bean -> bean.observe(builder));
            publishers.orderedStream().forEach(bean -> addPublisher(builder, bean, gate));
            machine.ifAvailable(group -> builder.group(
                    StateMachineGroup.NAME, group.type(listeners.getObject().forMember())));
            store.ifAvailable(group -> group.type().ifPresent(type -> builder.group(type.name(), type)));
            EntityGroupTypes.of(entities).declare(builder, environment, isCustomized);
            HostPropertiesMapper.declare(builder, types.orderedStream().toList(), hostProperties, environment);
            RaftProperties.set(properties.dataDirectory(), builder::dataDirectory);
            customizers.orderedStream().forEach(customizer -> customizer.customize(builder));
            builder.applicationRunning(false);
            RaftHost host = properties.inMemory() ? startInTemporaryDirectory(builder) : builder.start();
            ApplicationStateReporter.of(beans).add(host::setApplicationRunning);
            return host;
        } catch (IllegalArgumentException | StartException | StorageException | IOException e) {
            throw new MemberNotStartedException("the Raft host", e);
        }
    }

    private static <T> void addPublisher(RaftHostBuilder builder, PublisherBean<T> bean, PublisherLifecycleGuard gate) {
        builder.publisher(bean.topic(), gate.guard(bean));
    }

    /**
     * Starts a host in a temporary directory, which is deleted when the host stops. This emulates in-memory mode, which
     * hosts do not support.
     */
    private static RaftHost startInTemporaryDirectory(RaftHostBuilder builder)
            throws IOException, StartException, StorageException {
        Path directory = Files.createTempDirectory("coracle-host-");
        Runnable delete = () -> FileSystemUtils.deleteRecursively(directory.toFile());
        try {
            RaftHost host =
                    FrameworkAccess.get().temporaryDirectory(builder, directory).start();
            var unused = host.stopped().thenRun(delete);
            return host;
        } catch (StartException | StorageException | RuntimeException e) {
            delete.run();
            throw e;
        }
    }

    /**
     * Runs the application's state machine bean as one of the host's Raft groups. The host's replica is provided as the
     * {@code Raft} bean, instead of the standalone member that {@link RaftAutoConfiguration} would start.
     */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnSingleCandidate(StateMachine.class)
    @ConditionalOnMissingBean(Raft.class)
    static class Machine {
        private static final String SUBJECT = "the replica of the state machine";

        @Bean
        // The casts are safe, because CodecResolver checks the state machine's type arguments at run time.
        @SuppressWarnings("unchecked")
        StateMachineGroup coracleMachineGroup(
                StateMachine<?, ?> machine, RaftProperties properties, ConfigurableListableBeanFactory beans) {
            try {
                String[] customizers = beans.getBeanNamesForType(RaftCustomizer.class);
                if (customizers.length > 0) {
                    throw new IllegalArgumentException("the bean " + customizers[0] + " is a RaftCustomizer, which a"
                            + " host cannot apply; use a RaftHostCustomizer for the host's settings, and a GroupType"
                            + " bean in place of the state machine bean for the machine's");
                }
                return new StateMachineGroup(
                        (StateMachine<Object, Object>) machine, new CodecResolver(beans, machine), properties);
            } catch (IllegalArgumentException e) {
                throw new MemberNotStartedException(SUBJECT, e);
            }
        }

        // Spring must not close the replica. The host closes it at shutdown, after it has transferred the leadership of
        // all its groups concurrently.
        @Bean(destroyMethod = "")
        @Lazy(false)
        Raft<?, ?, ?> raft(RaftHost host, StateMachineGroup group, HostProperties properties)
                throws InterruptedException {
            try {
                return group.awaitReplica(host, properties.repair());
            } catch (IllegalStateException e) {
                throw new MemberNotStartedException(SUBJECT, e);
            }
        }
    }
}
