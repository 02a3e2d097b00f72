package dev.coracle.spring;

import dev.coracle.GroupType;
import dev.coracle.RaftHost;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;

/**
 * Fails the startup if shards are configured but no host is enabled. The application would otherwise start silently
 * without its groups.
 */
@AutoConfiguration
class HostCheckAutoConfiguration {
    @Bean
    static BeanFactoryPostProcessor coracleHostCheck(Environment environment) {
        Binder binder = Binder.get(environment);
        String shards = HostProperties.PREFIX + ".shards";
        String enabled = HostProperties.PREFIX + ".enabled";
        return beans -> {
            if (binder.bind(shards, Bindable.mapOf(String.class, String.class)).isBound()
                    && !binder.bind(enabled, String.class).isBound()
                    && binder.bind(ConfigurableRaftGroup.APPLICATION.nameOf("enabled"), Boolean.class)
                            .orElse(true)
                    && beans.getBeanNamesForType(RaftHost.class, true, false).length == 0
                    && beans.getBeanNamesForType(GroupType.class, true, false).length > 0) {
                throw new MemberNotStartedException(
                        "the Raft host",
                        new IllegalArgumentException(shards + ": needs a host; set " + enabled
                                + " to true, or to false if this process should not run one"));
            }
        };
    }
}
