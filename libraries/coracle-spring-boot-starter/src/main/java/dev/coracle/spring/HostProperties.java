package dev.coracle.spring;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;

/**
 * The {@code coracle.host} properties, which apply only to a host.
 *
 * @param enabled Whether to run the state machine bean, the EntityType and GroupType beans and the store as groups of
 *     one host, which share one port and one data directory.
 * @param shards Number of shards, by GroupType name. A type without a number runs as a single group. The numbers can
 *     never be changed.
 * @param entityShards Number of shards, by EntityType name. Changing a number needs an export and an import.
 * @param zone Failure domain of this host, such as its availability zone. Groups whose type has a replica count are
 *     spread over the zones.
 * @param leaderZone Preferred zone for the leaders of the groups that are spread over zones.
 * @param createdTypes Names of the GroupTypes whose groups are created at run time. No group is declared for these
 *     types.
 * @param repair Whether to drop the state machine bean's replica if it fails to start. The next start gets a fresh copy
 *     from the other hosts.
 * @param taskHandoverTimeout Maximum time to wait for the running tasks of entities before a planned leadership
 *     transfer, such as at shutdown. The default is 20 seconds.
 */
@ConfigurationProperties(HostProperties.PREFIX)
record HostProperties(
        @DefaultValue("false") boolean enabled,
        @Nullable Map<String, Integer> shards,
        @Nullable Map<String, Integer> entityShards,
        @Nullable String zone,
        @Nullable String leaderZone,
        @Nullable List<String> createdTypes,
        @DefaultValue("false") boolean repair,
        @Nullable Duration taskHandoverTimeout) {
    static final String PREFIX = RaftProperties.PREFIX + ".host";

    static boolean isSetting(ConfigurationPropertyName property) {
        return Stream.of(".enabled", ".zone", ".leader-zone", ".created-types", ".repair", ".task-handover-timeout")
                        .map(name -> ConfigurationPropertyName.of(PREFIX + name))
                        .anyMatch(property::equals)
                || ConfigurationPropertyName.of(PREFIX + ".shards").isAncestorOf(property)
                || ConfigurationPropertyName.of(EntityGroupTypes.PROPERTY).isAncestorOf(property)
                || ConfigurationPropertyName.of(PREFIX + ".created-types").isAncestorOf(property);
    }
}
