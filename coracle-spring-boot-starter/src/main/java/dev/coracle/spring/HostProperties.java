package dev.coracle.spring;

import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;

/**
 * The settings that only a host has.
 *
 * @param enabled Whether the state machine, the EntityType and GroupType beans and the store run as groups of one host, on one port and in one
 *     data directory.
 * @param shards Numbers of shards, by the names of GroupType beans' types. A type without a number runs as one group. The cluster
 *     records the numbers, so they cannot be changed.
 * @param entityShards Numbers of shards, by the names of EntityType beans' types. The cluster records them, so they cannot be changed.
 * @param zone The failure domain of this host. Groups whose types have a number of replicas are spread over the zones.
 * @param leaderZone The zone whose replicas should lead those groups.
 * @param createdTypes Names of GroupType beans' types whose groups are created at run time. No group is declared for them.
 * @param repair Whether a replica of the state machine bean that does not start is dropped. The next start gets a fresh copy.
 */
@ConfigurationProperties(HostProperties.PREFIX)
record HostProperties(
        @DefaultValue("false") boolean enabled,
        @Nullable Map<String, Integer> shards,
        @Nullable Map<String, Integer> entityShards,
        @Nullable String zone,
        @Nullable String leaderZone,
        @Nullable List<String> createdTypes,
        @DefaultValue("false") boolean repair) {
    static final String PREFIX = RaftProperties.PREFIX + ".host";

    static boolean isSetting(ConfigurationPropertyName property) {
        return Stream.of(".enabled", ".zone", ".leader-zone", ".created-types", ".repair")
                        .map(name -> ConfigurationPropertyName.of(PREFIX + name))
                        .anyMatch(property::equals)
                || ConfigurationPropertyName.of(PREFIX + ".shards").isAncestorOf(property)
                || ConfigurationPropertyName.of(EntityGroups.PROPERTY).isAncestorOf(property)
                || ConfigurationPropertyName.of(PREFIX + ".created-types").isAncestorOf(property);
    }
}
