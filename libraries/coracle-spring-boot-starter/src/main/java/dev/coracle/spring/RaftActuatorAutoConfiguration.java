package dev.coracle.spring;

import dev.coracle.Raft;
import dev.coracle.metrics.MemberObserver;
import dev.coracle.metrics.RaftMetrics;
import dev.coracle.metrics.StatusPage;
import dev.coracle.node.StorageObserver;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.util.Locale;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.actuate.autoconfigure.endpoint.condition.ConditionalOnAvailableEndpoint;
import org.springframework.boot.actuate.autoconfigure.health.ConditionalOnEnabledHealthIndicator;
import org.springframework.boot.actuate.health.Health;
import org.springframework.boot.actuate.health.HealthIndicator;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.Environment;
import org.springframework.http.ResponseEntity;

/**
 * Auto-configuration for a member's health indicator, probes, metrics and status page. Each of them is configured only
 * if the libraries that it needs are present.
 */
@AutoConfiguration(after = RaftAutoConfiguration.class)
@ConditionalOnSingleCandidate(Raft.class)
class RaftActuatorAutoConfiguration {
    @Bean
    @ConditionalOnMissingBean
    static ReadinessProbeConfigurer coracleReadinessGroup() {
        return new ReadinessProbeConfigurer();
    }

    @Bean
    @ConditionalOnMissingBean(name = "coracleLiveness")
    LivenessReporter coracleLiveness(
            Raft<?, ?, ?> raft,
            ApplicationEventPublisher events,
            ObjectProvider<ApplicationAvailability> availability,
            Environment environment) {
        return LivenessReporter.after(
                availability, raft.stopped(), ConfigurableRaftGroup.APPLICATION, environment, events);
    }

    /** Configures the status page endpoint, if the application exposes it. */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnWebApplication
    @ConditionalOnClass(
            value = {ConditionalOnAvailableEndpoint.class, ResponseEntity.class},
            name = "org.springframework.boot.actuate.endpoint.web.annotation.RestControllerEndpoint")
    static class Page {
        @Bean
        @ConditionalOnMissingBean
        @ConditionalOnAvailableEndpoint
        StatusEndpoint coracleEndpoint(
                Raft<?, ?, ?> raft,
                ObjectProvider<MemberObserver> observer,
                ObjectProvider<StoreStatusPageSupplier> store,
                Environment environment) {
            StatusPage page = new StatusPage(raft, observer.getIfUnique(MemberObserver::new));
            return new StatusEndpoint(page, store.getIfAvailable(), environment);
        }
    }

    /** Configures the health indicator for Spring Boot 3. */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(HealthIndicator.class)
    @ConditionalOnEnabledHealthIndicator("coracle")
    static class Boot3Health {
        @Bean
        @ConditionalOnMissingBean(name = "coracleHealthIndicator")
        HealthIndicator coracleHealthIndicator(Raft<?, ?, ?> raft) {
            return () -> convert(MemberHealth.of(raft));
        }

        static Health convert(MemberHealth health) {
            return (health.isUp() ? Health.up() : Health.down())
                    .withDetails(health.details())
                    .build();
        }
    }

    /** Configures the health indicator for Spring Boot 4, which has the same classes in another package. */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(org.springframework.boot.health.contributor.HealthIndicator.class)
    @org.springframework.boot.health.autoconfigure.contributor.ConditionalOnEnabledHealthIndicator("coracle")
    static class Boot4Health {
        @Bean
        @ConditionalOnMissingBean(name = "coracleHealthIndicator")
        org.springframework.boot.health.contributor.HealthIndicator coracleHealthIndicator(Raft<?, ?, ?> raft) {
            return () -> convert(MemberHealth.of(raft));
        }

        static org.springframework.boot.health.contributor.Health convert(MemberHealth health) {
            return (health.isUp()
                            ? org.springframework.boot.health.contributor.Health.up()
                            : org.springframework.boot.health.contributor.Health.down())
                    .withDetails(health.details())
                    .build();
        }
    }

    /**
     * Configures the member's metrics, which Spring Boot binds to the application's registry. This configuration is
     * skipped if the application has its own {@link StorageObserver}, because the metrics need an observer and a member
     * supports only one.
     */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(MeterBinder.class)
    @ConditionalOnMissingBean({StorageObserver.class, HostMetricsObserverHolder.class})
    static class Metrics {
        @Bean
        MemberObserver coracleMemberObserver() {
            return new MemberObserver();
        }

        @Bean
        RaftMetrics coracleMetrics(
                Raft<?, ?, ?> raft, MemberObserver coracleMemberObserver, ObjectProvider<StoreMemberHolder> store) {
            // If the process also runs a store member, its meters have a tag that identifies it. Tag the application's
            // meters too, because Prometheus requires the same tag keys on all meters with the same name.
            boolean hasTwoGroups = store.stream().anyMatch(member -> member.raft() != null);
            return new RaftMetrics(
                    raft,
                    coracleMemberObserver,
                    hasTwoGroups ? tagsOf(ConfigurableRaftGroup.APPLICATION) : Tags.empty());
        }

        static Tags tagsOf(ConfigurableRaftGroup group) {
            return Tags.of("raft.group", group.name().toLowerCase(Locale.ROOT));
        }
    }
}
