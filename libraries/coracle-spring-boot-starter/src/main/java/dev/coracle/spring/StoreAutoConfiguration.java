package dev.coracle.spring;

import dev.coracle.BackupTarget;
import dev.coracle.RaftHost;
import dev.coracle.RequestObserver;
import dev.coracle.StartException;
import dev.coracle.node.StorageException;
import dev.coracle.store.Store;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingClass;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.env.Environment;
import org.springframework.scheduling.TaskScheduler;

/**
 * Auto-configuration that provides a {@code Store} bean from the {@code coracle.store.*} properties. By default, it
 * starts a store member in this process. If {@code client.addresses} is set, it connects to remote members instead. If
 * {@code coracle.host.enabled} is true and the store has no address, the store runs as a group of the application's
 * host.
 *
 * <p>The store opens before the beans that use it, and closes after those beans and after all executors and schedulers.
 *
 * <p>The store's Raft member is not exposed as a bean. Beans that configure the application's own member, such as
 * listeners and customizers, do not apply to it.
 */
@AutoConfiguration
@Conditional(StoreConfiguredCondition.class)
public class StoreAutoConfiguration {
    private static final String SUBJECT = "the store";
    private static final String BEAN = "coracleStore";

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(Store.class)
    @ConditionalOnMissingBean(Store.class)
    @EnableConfigurationProperties({StoreProperties.class, StoreProperties.Shared.class})
    @Import(ApplicationStateReporter.class)
    static class FromProperties {
        @Bean
        @Conditional(RaftHostAutoConfiguration.Requested.class)
        StoreGroupTypeSupplier coracleStoreGroup(StoreProperties.Shared shared, Environment environment) {
            RaftProperties properties = shared.store();
            return () -> {
                if (properties.raftAddress() != null || properties.hasClient()) {
                    return Optional.empty();
                }
                StorePropertyValidator.runOnHost(environment);
                return Optional.of(HostPropertiesMapper.withSnapshots(Store.TYPE, properties));
            };
        }

        // Never lazy: a member must run even if no bean uses it.
        @Bean(BEAN)
        @Lazy(false)
        Store coracleStore(
                StoreProperties own,
                StoreProperties.Shared shared,
                ObjectProvider<RaftProperties> application,
                Environment environment,
                ConfigurableListableBeanFactory beans,
                ObjectProvider<SslBundles> bundles,
                ObjectProvider<StoreGroupTypeSupplier> group,
                ObjectProvider<RaftHost> host,
                ObjectProvider<StoreMetricsObserverHolder> observer) {
            closeAfterExecutors(BEAN, beans);
            RaftProperties properties = shared.store();
            try {
                RaftPropertyValidator.run(ConfigurableRaftGroup.STORE, properties, environment, false);
                boolean onHost =
                        group.stream().anyMatch(present -> present.type().isPresent());
                if (!onHost) {
                    StorePropertyValidator.warnOfDisk(properties, environment);
                    StorePropertyValidator.run(properties, application.getIfAvailable());
                }
                Store.Builder builder = Store.builder();
                RaftProperties.set(own.leaseTtl(), builder::leaseTtl);
                RaftProperties.set(own.processName(), builder::processName);
                RaftProperties.set(properties.requestTimeout(), builder::requestTimeout);
                if (onHost) {
                    // Make the store bean depend on the host, so that Spring stops the host only after the store has
                    // released its locks.
                    for (String name : beans.getBeanNamesForType(RaftHost.class)) {
                        beans.registerDependentBean(name, BEAN);
                    }
                    return builder.on(host.getObject());
                }
                if (properties.hasClient()) {
                    return builder.connect(client -> {
                        properties.applyTo(client, ConfigurableRaftGroup.STORE);
                        beans.getBeanProvider(RequestObserver.class).ifUnique(client::requestObserver);
                        SslBundleConfigurer.secure(client, ConfigurableRaftGroup.STORE, properties, bundles::getObject);
                    });
                }
                Store store = builder.start(member -> {
                    member.applicationRunning(false).insecure(isInsecure(environment));
                    properties.applyTo(member, ConfigurableRaftGroup.STORE);
                    beans.getBeanProvider(BackupTarget.class).ifAvailable(member::backupTarget);
                    beans.getBeanProvider(RequestObserver.class).ifUnique(member::requestObserver);
                    SslBundleConfigurer.secure(member, ConfigurableRaftGroup.STORE, properties, bundles::getObject);
                    observer.ifAvailable(present -> present.observe(member));
                });
                ApplicationStateReporter.of(beans).add(store.member().orElseThrow()::setApplicationRunning);
                return store;
            } catch (IllegalArgumentException e) {
                throw new MemberNotStartedException(SUBJECT, ConfigurableRaftGroup.STORE.renamed(e));
            } catch (StartException | StorageException e) {
                throw new MemberNotStartedException(SUBJECT, e);
            }
        }
    }

    /** Returns the store's own {@code insecure} property if it is set, and otherwise that of the whole process. */
    static boolean isInsecure(Environment environment) {
        Binder binder = Binder.get(environment);
        return binder.bind(ConfigurableRaftGroup.STORE.nameOf("insecure"), Boolean.class)
                .orElseGet(() -> binder.bind(ConfigurableRaftGroup.APPLICATION.nameOf("insecure"), Boolean.class)
                        .orElse(false));
    }

    /**
     * Makes Spring destroy the named bean only after all executors and schedulers have shut down. While they shut down,
     * their running tasks may still hold locks and need to release them.
     */
    static void closeAfterExecutors(String bean, ConfigurableListableBeanFactory beans) {
        for (Class<?> type : List.of(Executor.class, TaskScheduler.class)) {
            for (String name : beans.getBeanNamesForType(type, false, false)) {
                beans.registerDependentBean(bean, name);
            }
        }
    }

    /**
     * Fails the startup if store properties are set but {@code coracle-store} is not on the class path. Otherwise, the
     * application would start normally without becoming a member of the store's cluster.
     */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnMissingClass(StoreConfiguredCondition.STORE_CLASS)
    static class WithoutTheModule {
        @Bean
        static BeanFactoryPostProcessor coracleStoreIsMissing() {
            return beans -> {
                throw new MemberNotStartedException(
                        SUBJECT,
                        new IllegalStateException(StoreProperties.PREFIX
                                + ": has an address, but the class path lacks the store; add the dependency"
                                + " dev.coracle:coracle-store, or set " + ConfigurableRaftGroup.STORE.nameOf("enabled")
                                + "=false"));
            };
        }
    }
}
