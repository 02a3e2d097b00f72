package dev.coracle.spring;

import dev.coracle.GroupType;
import dev.coracle.RaftHostBuilder;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.core.env.Environment;

/**
 * Holds the group types of the {@code EntityType} beans. Other classes use this record instead of those beans, so that
 * they can be loaded without the optional {@code coracle-entities} module.
 */
record EntityGroupTypes(List<GroupType<?, ?, ?>> types, Consumer<RaftHostBuilder> serviceRegistration) {
    static final String TYPE_CLASS = "dev.coracle.entities.EntityType";
    static final String PROPERTY = HostProperties.PREFIX + ".entity-shards";

    static EntityGroupTypes of(ObjectProvider<EntityGroupTypes> bean) {
        return bean.getIfAvailable(() -> new EntityGroupTypes(List.of(), builder -> {}));
    }

    List<String> names() {
        return types.stream().map(GroupType::name).toList();
    }

    /**
     * Declares the shards of each entity type on the host. The application must configure the number of shards
     * explicitly, because that number can never be changed later.
     *
     * @param isCustomized whether the application has a {@code RaftHostCustomizer} bean, which may declare an entity
     *     type's shards itself
     */
    void declare(RaftHostBuilder builder, Environment environment, boolean isCustomized) {
        serviceRegistration.accept(builder);
        Map<String, Integer> shards = ShardCountProperties.read(environment, PROPERTY, "an EntityType", names());
        for (GroupType<?, ?, ?> type : types) {
            Integer count = shards.get(type.name());
            if (count != null) {
                builder.shards(type.name(), type, count);
            } else if (!isCustomized) {
                throw lacksShards(type.name());
            }
        }
    }

    static IllegalArgumentException lacksShards(String type) {
        return new IllegalArgumentException(
                PROPERTY + "." + type
                        + ": is missing; set it to the number of that type's shards, such as 16, which only an export and import can change");
    }
}
