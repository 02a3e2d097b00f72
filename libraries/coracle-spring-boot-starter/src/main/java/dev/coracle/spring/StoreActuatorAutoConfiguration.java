package dev.coracle.spring;

import dev.coracle.Raft;
import dev.coracle.RaftHost;
import dev.coracle.metrics.MemberObserver;
import dev.coracle.metrics.RaftMetrics;
import dev.coracle.metrics.StatusPage;
import dev.coracle.metrics.StoreMetrics;
import dev.coracle.metrics.StoreStatusPage;
import dev.coracle.store.Store;
import io.micrometer.core.instrument.binder.MeterBinder;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.actuate.autoconfigure.endpoint.condition.ConditionalOnAvailableEndpoint;
import org.springframework.boot.actuate.autoconfigure.health.ConditionalOnEnabledHealthIndicator;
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
 * Auto-configuration for a store's health indicator, probes, metrics and status page, each if the necessary libraries
 * are present.
 */
@AutoConfiguration(after = {StoreAutoConfiguration.class, RaftActuatorAutoConfiguration.class})
@ConditionalOnClass(Store.class)
@ConditionalOnSingleCandidate(Store.class)
class StoreActuatorAutoConfiguration {
    private static final String INDICATOR = "coracle-store";
    private static final String INDICATOR_BEAN = "coracleStoreHealthIndicator";

    @Bean
    @ConditionalOnMissingBean
    static ReadinessProbeConfigurer coracleStoreReadinessGroup() {
        return new ReadinessProbeConfigurer();
    }

    @Bean
    StoreMemberHolder coracleStoreMember(Store store, ObjectProvider<RaftHost> hosts) {
        return new StoreMemberHolder(
                store.member()
                        .filter(member -> hosts.stream()
                                .noneMatch(host -> host.raftAddress().equals(member.raftAddress())))
                        .orElse(null),
                hosts.stream().anyMatch(host -> host.groups().containsKey(Store.GROUP)));
    }

    @Bean
    LivenessReporter coracleStoreLiveness(
            StoreMemberHolder member,
            ApplicationEventPublisher events,
            ObjectProvider<ApplicationAvailability> availability,
            Environment environment) {
        Raft<?, ?, ?> raft = member.raft();
        return LivenessReporter.after(
                availability, raft == null ? null : raft.stopped(), ConfigurableRaftGroup.STORE, environment, events);
    }

    /**
     * Configures the Actuator endpoint for the store's status page, if the application exposes that endpoint. If the
     * application also runs a Raft member besides the store, that member's endpoint serves the store's page instead.
     */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnWebApplication
    @ConditionalOnClass(
            value = {ConditionalOnAvailableEndpoint.class, ResponseEntity.class},
            name = "org.springframework.boot.actuate.endpoint.web.annotation.RestControllerEndpoint")
    static class Page {
        @Bean
        StoreStatusPageSupplier coracleStorePage(
                Store store,
                StoreMemberHolder member,
                ObjectProvider<StoreMetricsObserverHolder> observer,
                ObjectProvider<RaftHost> hosts,
                ObjectProvider<HostMetricsObserverHolder> hostObserver) {
            RaftHost host = hosts.getIfUnique();
            StatusPage page;
            if (member.raft() != null) {
                page = StoreStatusPage.of(
                        store,
                        observer.getIfUnique(() -> new StoreMetricsObserverHolder(new MemberObserver()))
                                .observer());
            } else if (host != null && host.groups().containsKey(Store.GROUP)) {
                page = StoreStatusPage.of(store, host, HostMetricsObserverHolder.of(hostObserver));
            } else {
                page = null;
            }
            return () -> page;
        }

        @Bean
        @ConditionalOnMissingBean
        @ConditionalOnAvailableEndpoint
        StatusEndpoint coracleStoreEndpoint(StoreStatusPageSupplier store, Environment environment) {
            return new StatusEndpoint(null, store, environment);
        }
    }

    /** Configures the health indicator for Spring Boot 3. */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(HealthIndicator.class)
    @ConditionalOnEnabledHealthIndicator(INDICATOR)
    static class Boot3Health {
        @Bean(INDICATOR_BEAN)
        @ConditionalOnMissingBean(name = INDICATOR_BEAN)
        HealthIndicator indicator(StoreMemberHolder member) {
            return () -> RaftActuatorAutoConfiguration.Boot3Health.convert(member.health());
        }
    }

    /** Configures the health indicator for Spring Boot 4. */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(org.springframework.boot.health.contributor.HealthIndicator.class)
    @org.springframework.boot.health.autoconfigure.contributor.ConditionalOnEnabledHealthIndicator(INDICATOR)
    static class Boot4Health {
        @Bean(INDICATOR_BEAN)
        @ConditionalOnMissingBean(name = INDICATOR_BEAN)
        org.springframework.boot.health.contributor.HealthIndicator indicator(StoreMemberHolder member) {
            return () -> RaftActuatorAutoConfiguration.Boot4Health.convert(member.health());
        }
    }

    /** Configures the metrics of the store and its member, which Spring Boot binds to the application's registry. */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(MeterBinder.class)
    static class Metrics {
        @Bean
        StoreMetricsObserverHolder coracleStoreObserver() {
            return new StoreMetricsObserverHolder(new MemberObserver());
        }

        @Bean
        @ConditionalOnMissingBean
        StoreMetrics coracleStoreMetrics(Store store) {
            return new StoreMetrics(store);
        }

        @Bean
        MeterBinder coracleStoreMemberMetrics(
                StoreMemberHolder member,
                StoreMetricsObserverHolder observer,
                ObjectProvider<HostMetricsObserverHolder> host) {
            Raft<?, ?, ?> raft = member.raft();
            return raft == null
                    ? registry -> {}
                    : new RaftMetrics(
                            raft,
                            observer.observer(),
                            host.getIfUnique() == null
                                    ? RaftActuatorAutoConfiguration.Metrics.tagsOf(ConfigurableRaftGroup.STORE)
                                    : HostActuatorAutoConfiguration.Metrics.tagsOf(ConfigurableRaftGroup.STORE));
        }
    }
}
