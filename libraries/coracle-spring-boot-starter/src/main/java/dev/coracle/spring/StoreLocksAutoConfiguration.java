package dev.coracle.spring;

import dev.coracle.store.Store;
import net.javacrumbs.shedlock.core.LockProvider;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.integration.support.locks.LockRegistry;

/**
 * Auto-configuration that makes Spring Integration and ShedLock use the locks of Coracle's store, unless the
 * application defines its own {@code LockRegistry} or {@code LockProvider} bean.
 */
@AutoConfiguration(after = StoreAutoConfiguration.class)
@ConditionalOnClass(Store.class)
@ConditionalOnSingleCandidate(Store.class)
class StoreLocksAutoConfiguration {
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(LockRegistry.class)
    @ConditionalOnMissingBean(LockRegistry.class)
    static class SpringIntegration {
        @Bean
        StoreLockRegistry coracleLockRegistry(Store store) {
            return new StoreLockRegistry(store);
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(LockProvider.class)
    static class ShedLock {
        @Bean
        @ConditionalOnMissingBean(LockProvider.class)
        StoreLockProvider coracleLockProvider(Store store) {
            return new StoreLockProvider(store);
        }

        /**
         * Makes Spring close every {@link StoreLockProvider} bean, including the application's own, only after the
         * schedulers have shut down. The provider can then wait for the interrupted tasks to release their locks.
         */
        @Bean
        static BeanPostProcessor coracleLockProviderOrder(ConfigurableListableBeanFactory beans) {
            return new BeanPostProcessor() {
                @Override
                public Object postProcessAfterInitialization(Object bean, String name) {
                    if (bean instanceof StoreLockProvider) {
                        StoreAutoConfiguration.closeAfterExecutors(name, beans);
                    }
                    return bean;
                }
            };
        }
    }
}
