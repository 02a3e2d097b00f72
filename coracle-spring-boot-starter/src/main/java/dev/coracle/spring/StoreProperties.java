package dev.coracle.spring;

import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.NestedConfigurationProperty;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The settings that only a store has.
 *
 * @param leaseTtl After how long the locks of this process are free if it dies. From 100ms to a day, default 10s.
 * @param processName How this process is shown as the holder of locks. Default: its host and process id.
 */
@ConfigurationProperties(StoreProperties.PREFIX)
record StoreProperties(
        @Nullable Duration leaseTtl, @Nullable String processName) {
    static final String PREFIX = RaftProperties.PREFIX + ".store";

    /**
     * Binds the settings of a member or a client a second time, below the store's prefix.
     *
     * @param store A store with locks, elections, maps and counters.
     */
    @ConfigurationProperties(RaftProperties.PREFIX)
    record Shared(@NestedConfigurationProperty @DefaultValue RaftProperties store) {}
}
