package dev.coracle.spring;

import dev.coracle.Proposer;
import dev.coracle.RaftHost;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.autoconfigure.condition.AnyNestedCondition;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.http.ProblemDetail;
import org.springframework.web.bind.annotation.ControllerAdvice;

/** Auto-configuration that turns failed commands and queries in web requests into HTTP error responses. */
@AutoConfiguration(
        after = {
            RaftHostAutoConfiguration.class,
            RaftAutoConfiguration.class,
            RaftClientAutoConfiguration.class,
            StoreAutoConfiguration.class
        })
@ConditionalOnWebApplication
@ConditionalOnClass({ControllerAdvice.class, ProblemDetail.class})
@Conditional(RaftWebAutoConfiguration.UsesACluster.class)
class RaftWebAutoConfiguration {
    static final class UsesACluster extends AnyNestedCondition {
        UsesACluster() {
            super(ConfigurationPhase.REGISTER_BEAN);
        }

        @ConditionalOnBean(Proposer.class)
        static final class HasProposer {}

        @ConditionalOnBean(RaftHost.class)
        static final class HasHost {}

        @ConditionalOnBean(type = StoreConfiguredCondition.STORE_CLASS)
        static final class HasStore {}

        @ConditionalOnBean(type = EntityGroupTypes.TYPE_CLASS)
        static final class HasEntityType {}

        @ConditionalOnBean(type = "dev.coracle.entities.Entities")
        static final class HasEntities {}

        /**
         * Matches a test slice such as {@code @WebMvcTest}, which disables auto-configuration and imports this class
         * explicitly. Such a test replaces Coracle's beans with mocks, which the conditions that look for those beans
         * cannot detect.
         */
        @ConditionalOnProperty(name = EnableAutoConfiguration.ENABLED_OVERRIDE_PROPERTY, havingValue = "false")
        static final class IsTestSlice {}
    }

    @Bean
    @ConditionalOnMissingClass(EntityGroupTypes.TYPE_CLASS)
    RaftExceptionAdvice coracleExceptionAdvice() {
        return new RaftExceptionAdvice();
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(name = "org.springframework.web.servlet.config.annotation.WebMvcConfigurer")
    static class WithMvc {
        @Bean
        AsyncTimeoutStatusConfigurer coracleAsyncTimeoutStatus() {
            return new AsyncTimeoutStatusConfigurer();
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(name = EntityGroupTypes.TYPE_CLASS)
    static class WithEntities {
        @Bean
        EntityExceptionAdvice coracleExceptionAdvice() {
            return new EntityExceptionAdvice();
        }
    }
}
