package dev.coracle.spring;

import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.NestedConfigurationProperty;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The {@code coracle.store} properties that apply only to a store.
 *
 * @param leaseTtl Time after which the locks of this process are released if it dies. From 100ms to a day, default 10s.
 * @param processName Name under which this process is shown as a lock holder. Default: its host name and process ID.
 */
@ConfigurationProperties(StoreProperties.PREFIX)
record StoreProperties(
        @Nullable Duration leaseTtl, @Nullable String processName) {
    static final String PREFIX = RaftProperties.PREFIX + ".store";

    /**
     * Declares that the {@code coracle.*} properties of a member or client also exist under {@code coracle.store.*},
     * where they configure the store.
     *
     * @param store Member or client of a store, which provides locks, elections, maps and counters.
     */
    @ConfigurationProperties(RaftProperties.PREFIX)
    record Shared(@NestedConfigurationProperty @DefaultValue RaftProperties store) {}
}
