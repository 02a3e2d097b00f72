package dev.coracle.spring;

import dev.coracle.RaftHostBuilder;

/**
 * Sets what the properties cannot say about the host of {@code coracle.host.enabled}, and has the last word on what they can.
 * Every bean of this type is applied to the host's builder before the host starts, in the order of the beans.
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
    /** Changes the groups or the settings of the host that is about to start. */
    void customize(RaftHostBuilder builder);
}
