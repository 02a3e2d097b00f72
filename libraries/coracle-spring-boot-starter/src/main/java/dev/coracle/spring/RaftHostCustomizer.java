package dev.coracle.spring;

import dev.coracle.RaftHostBuilder;

/**
 * A callback that customizes the builder of the host that {@code coracle.host.enabled} starts. All beans of this type
 * are applied in order, after the properties and before the host starts, so they can override the properties.
 *
 * <pre>{@code
 * @Bean
 * RaftHostCustomizer regions() {
 *     return host -> host.group("north", COUNTER).group("south", COUNTER);
 * }
 * }</pre>
 */
@FunctionalInterface
public interface RaftHostCustomizer {
    /** Customizes the groups or the settings of the host that is about to start. */
    void customize(RaftHostBuilder builder);
}
