package dev.coracle.spring;

import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;

/**
 * Adds Coracle's health indicators to the readiness probe, unless the application configures the readiness health group
 * itself. It does so by setting properties rather than through the Actuator API, because the API classes differ between
 * Spring Boot 3 and 4.
 */
final class ReadinessProbeConfigurer implements BeanFactoryPostProcessor {
    private static final String GROUP = "management.endpoint.health.group.readiness";

    @Override
    public void postProcessBeanFactory(ConfigurableListableBeanFactory beans) {
        ConfigurableEnvironment environment = beans.getBean(ConfigurableEnvironment.class);
        // Include only indicators that exist, since a group that names a missing one fails the startup.
        List<String> indicators = Stream.of("coracle", "coracleStore")
                .filter(name -> beans.containsBean(name + "HealthIndicator"))
                .toList();
        if (!beans.containsBean("readinessStateHealthIndicator")
                || indicators.isEmpty()
                || Binder.get(environment)
                        .bind(GROUP, Bindable.mapOf(String.class, Object.class))
                        .isBound()) {
            return;
        }
        // Make the health group behave like Spring's built-in probe: hide details, and fix the HTTP status codes.
        // Without these properties, the group would inherit the health endpoint's settings.
        Map<String, Object> group = Map.of(
                GROUP + ".include",
                "readinessState," + String.join(",", indicators),
                GROUP + ".show-components",
                "never",
                GROUP + ".show-details",
                "never",
                GROUP + ".status.order",
                "down,out-of-service,up,unknown",
                GROUP + ".status.http-mapping.down",
                503,
                GROUP + ".status.http-mapping.out-of-service",
                503);
        environment.getPropertySources().addLast(new MapPropertySource("coracleReadiness", group));
    }
}
