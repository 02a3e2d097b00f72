package dev.coracle.internal.hosts;

import dev.coracle.internal.foundation.base.GroupNames;
import dev.coracle.internal.foundation.settings.GroupTypeSettings;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueState;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The groups, shard sets and group types that the application has declared on a host's builder, in declaration order.
 *
 * @param types the types that are registered for groups created at run time
 */
public record GroupDeclarations(List<Declared> all, List<GroupTypeSettings<?, ?, ?>> types) {
    public static final GroupDeclarations NONE = new GroupDeclarations(List.of(), List.of());

    /**
     * The declaration of one group or one set of shards.
     *
     * @param shards the number of shards, or 0 for a single group
     */
    public record Declared(String name, GroupTypeSettings<?, ?, ?> type, int shards) {
        public List<String> groupNames() {
            return GroupNames.ofSet(name, shards);
        }
    }

    public GroupDeclarations withGroup(String name, GroupTypeSettings<?, ?, ?> type) {
        return with("group", new Declared(name, type, 0));
    }

    public GroupDeclarations withShards(String name, GroupTypeSettings<?, ?, ?> type, int count) {
        if (count < 1 || count > GroupCatalogueState.MAX_GROUPS) {
            throw new IllegalArgumentException("shards: the count " + count + " of \"" + name + "\" must be from 1 to "
                    + GroupCatalogueState.MAX_GROUPS);
        }
        return with("shards", new Declared(name, type, count));
    }

    public GroupDeclarations withType(GroupTypeSettings<?, ?, ?> type) {
        return new GroupDeclarations(
                all,
                Stream.<GroupTypeSettings<?, ?, ?>>concat(types.stream(), Stream.of(type))
                        .toList());
    }

    private GroupDeclarations with(String field, Declared added) {
        GroupNames.require(field, added.name());
        if (named(added.name()) != null) {
            throw new IllegalArgumentException(field + ": \"" + added.name() + "\" is declared twice");
        }
        List<Declared> more = Stream.concat(all.stream(), Stream.of(added)).toList();
        int groups = count(more.stream());
        int onEveryHost = count(more.stream().filter(each -> each.type().template().replicas == 0));
        if (onEveryHost > GroupCatalogueState.MAX_REPLICAS) {
            throw new IllegalArgumentException(
                    field + ": \"" + added.name() + "\" makes " + onEveryHost + " groups, and a host runs at most "
                            + GroupCatalogueState.MAX_REPLICAS + "; give their types a number of replicas");
        }
        if (groups > GroupCatalogueState.MAX_GROUPS) {
            throw new IllegalArgumentException(field + ": \"" + added.name() + "\" makes " + groups
                    + " groups, and a cluster has at most " + GroupCatalogueState.MAX_GROUPS);
        }
        return new GroupDeclarations(more, types);
    }

    private static int count(Stream<Declared> declarations) {
        return declarations.mapToInt(each -> Math.max(1, each.shards())).sum();
    }

    /** Returns the declaration of the group or shard set with this name, or null if there is none. */
    public @Nullable Declared named(String name) {
        for (Declared each : all) {
            if (each.name().equals(name)) {
                return each;
            }
        }
        return null;
    }

    /**
     * Returns the group type that this host uses for a group. In order of preference, that is the type in the host's
     * declaration of the group, the registered type with the same name as {@code given}, or {@code given} itself.
     */
    public GroupTypeSettings<?, ?, ?> typeOf(String group, GroupTypeSettings<?, ?, ?> given) {
        Declared declared = named(GroupNames.setOf(group));
        return declared != null
                ? declared.type()
                : types.stream()
                        .filter(type -> type.name().equals(given.name()))
                        .findFirst()
                        .orElse(given);
    }

    /** Lists the declared names for error messages, such as {@code [orders, carts/0 to carts/63]}. */
    @Override
    public String toString() {
        return all.stream()
                .map(each -> each.shards() == 0
                        ? each.name()
                        : GroupNames.shard(each.name(), 0) + " to " + GroupNames.shard(each.name(), each.shards() - 1))
                .toList()
                .toString();
    }
}
