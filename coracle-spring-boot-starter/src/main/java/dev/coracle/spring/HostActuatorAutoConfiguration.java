package dev.coracle.spring;

import dev.coracle.RaftHost;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.actuate.autoconfigure.health.ConditionalOnEnabledHealthIndicator;
import org.springframework.boot.actuate.health.HealthIndicator;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;

/** Adds the host's health and probes. They take the place of those of the state machine's replica. */
@AutoConfiguration(after = RaftHostAutoConfiguration.class, before = RaftActuatorAutoConfiguration.class)
@Conditional(RaftHostAutoConfiguration.Requested.class)
@ConditionalOnSingleCandidate(RaftHost.class)
class HostActuatorAutoConfiguration {
    @Bean
    static ReadinessGroup coracleReadinessGroup() {
        return new ReadinessGroup();
    }

    @Bean
    LivenessReporter coracleLiveness(
            RaftHost host, ApplicationEventPublisher events, ObjectProvider<ApplicationAvailability> availability) {
        return LivenessReporter.after(availability, host.stopped(), events);
    }

    /** Health for Spring Boot 3. */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(HealthIndicator.class)
    @ConditionalOnEnabledHealthIndicator("coracle")
    static class Boot3Health {
        @Bean
        @ConditionalOnMissingBean(name = "coracleHealthIndicator")
        HealthIndicator coracleHealthIndicator(RaftHost host) {
            return () -> RaftActuatorAutoConfiguration.Boot3Health.convert(MemberHealth.of(host));
        }
    }

    /** Health for Spring Boot 4. */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(org.springframework.boot.health.contributor.HealthIndicator.class)
    @org.springframework.boot.health.autoconfigure.contributor.ConditionalOnEnabledHealthIndicator("coracle")
    static class Boot4Health {
        @Bean
        @ConditionalOnMissingBean(name = "coracleHealthIndicator")
        org.springframework.boot.health.contributor.HealthIndicator coracleHealthIndicator(RaftHost host) {
            return () -> RaftActuatorAutoConfiguration.Boot4Health.convert(MemberHealth.of(host));
        }
    }
}
