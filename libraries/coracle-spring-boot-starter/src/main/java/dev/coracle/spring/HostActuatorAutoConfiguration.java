package dev.coracle.spring;

import dev.coracle.RaftHost;
import dev.coracle.StopReason;
import dev.coracle.metrics.MemberObserver;
import dev.coracle.metrics.RaftMetrics;
import dev.coracle.metrics.StatusPage;
import dev.coracle.node.StorageObserver;
import dev.coracle.store.Store;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.util.concurrent.CompletableFuture;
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
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.Environment;
import org.springframework.http.ResponseEntity;

/**
 * Auto-configuration for a {@link RaftHost}'s health indicator, probes, metrics and status page. If the host runs the
 * application's state machine bean, the whole host is monitored instead of only that state machine's replica.
 */
@AutoConfiguration(after = RaftHostAutoConfiguration.class, before = RaftActuatorAutoConfiguration.class)
@Conditional(RaftHostAutoConfiguration.Requested.class)
@ConditionalOnSingleCandidate(RaftHost.class)
class HostActuatorAutoConfiguration {
    @Bean
    static ReadinessProbeConfigurer coracleReadinessGroup() {
        return new ReadinessProbeConfigurer();
    }

    @Bean
    LivenessReporter coracleLiveness(
            RaftHost host,
            ApplicationEventPublisher events,
            ObjectProvider<ApplicationAvailability> availability,
            ObjectProvider<StateMachineGroup> machine,
            Environment environment) {
        StateMachineGroup group = machine.getIfAvailable();
        CompletableFuture<StopReason> stopped =
                group == null ? host.stopped() : group.replaced().applyToEither(host.stopped(), reason -> reason);
        return LivenessReporter.after(availability, stopped, ConfigurableRaftGroup.APPLICATION, environment, events);
    }

    /** Configures the status page endpoint, if the application exposes it. */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnWebApplication
    @ConditionalOnClass(
            value = {ConditionalOnAvailableEndpoint.class, ResponseEntity.class},
            name = "org.springframework.boot.actuate.endpoint.web.annotation.RestControllerEndpoint")
    static class Page {
        @Bean
        @ConditionalOnAvailableEndpoint
        StatusEndpoint coracleHostEndpoint(
                RaftHost host,
                ObjectProvider<HostMetricsObserverHolder> observer,
                ObjectProvider<StoreStatusPageSupplier> store,
                Environment environment) {
            StoreStatusPageSupplier ofStore = store.getIfAvailable();
            // If the host runs the store, serve the store's status page instead of the host's. It shows the same
            // information, and also the locks.
            boolean showsLocks = ofStore != null && host.groups().containsKey(Store.GROUP);
            return new StatusEndpoint(
                    showsLocks ? null : new StatusPage(host, HostMetricsObserverHolder.of(observer)),
                    ofStore,
                    environment);
        }
    }

    /** Configures the host's metrics, unless the application has its own {@link StorageObserver}. */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(MeterBinder.class)
    @ConditionalOnMissingBean(StorageObserver.class)
    static class Metrics {
        @Bean
        HostMetricsObserverHolder coracleHostObserver() {
            return new HostMetricsObserverHolder(new MemberObserver());
        }

        @Bean
        RaftMetrics coracleMetrics(
                RaftHost host, HostMetricsObserverHolder observer, ObjectProvider<StoreMemberHolder> store) {
            boolean hasSeparateStore = store.stream().anyMatch(member -> member.raft() != null);
            return new RaftMetrics(
                    host,
                    observer.observer(),
                    hasSeparateStore ? tagsOf(ConfigurableRaftGroup.APPLICATION) : Tags.empty());
        }

        /**
         * Returns the metric tags for a process that runs both a host and a separate store member. Prometheus requires
         * all meters with the same name to have the same tag keys. Some host meters have a {@code type} tag, so this
         * method adds an empty {@code type} tag for all other meters.
         */
        static Tags tagsOf(ConfigurableRaftGroup group) {
            return RaftActuatorAutoConfiguration.Metrics.tagsOf(group).and("type", "");
        }
    }

    /** Configures the health indicator for Spring Boot 3. */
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

    /** Configures the health indicator for Spring Boot 4. */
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
