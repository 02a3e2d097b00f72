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
 * @param enabled Whether to run the state machine bean, the EntityType and GroupType beans and the store as groups of one host, on
 *     one port and in one data directory.
 * @param shards Number of shards per GroupType name. A type without a number runs as one group. The numbers can never change.
 * @param entityShards Number of shards per EntityType name. The numbers can never change.
 * @param zone Failure domain of this host. Groups whose types have a number of replicas are spread over the zones.
 * @param leaderZone Zone whose replicas should lead the groups that are spread over zones.
 * @param createdTypes Names of the GroupTypes whose groups are created at run time. No group is declared for these types.
 * @param repair Whether to drop the state machine bean's replica if it fails to start. The next start gets a fresh copy.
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
