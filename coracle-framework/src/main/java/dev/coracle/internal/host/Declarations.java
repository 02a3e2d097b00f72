package dev.coracle.internal.host;

import dev.coracle.internal.catalogue.CatalogueState;
import dev.coracle.internal.catalogue.GroupNames;
import dev.coracle.internal.settings.TypeSettings;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The groups that a host's application has declared, in its order. */
public record Declarations(List<Declared> all) {
    public static final Declarations NONE = new Declarations(List.of());

    /**
     * One group, or one set of shards.
     *
     * @param shards their number; 0 for a single group
     */
    public record Declared(String name, TypeSettings<?, ?, ?> type, int shards) {
        public List<String> groupNames() {
            return shards == 0
                    ? List.of(name)
                    : IntStream.range(0, shards)
                            .mapToObj(index -> GroupNames.shard(name, index))
                            .toList();
        }
    }

    public Declarations withGroup(String name, TypeSettings<?, ?, ?> type) {
        return with("group", new Declared(name, type, 0));
    }

    public Declarations withShards(String name, TypeSettings<?, ?, ?> type, int count) {
        if (count < 1 || count > CatalogueState.MAX_GROUPS) {
            throw new IllegalArgumentException("shards: the count " + count + " of \"" + name + "\" must be from 1 to "
                    + CatalogueState.MAX_GROUPS);
        }
        return with("shards", new Declared(name, type, count));
    }

    private Declarations with(String field, Declared added) {
        GroupNames.require(field, added.name());
        if (named(added.name()) != null) {
            throw new IllegalArgumentException(field + ": \"" + added.name() + "\" is declared twice");
        }
        List<Declared> more = Stream.concat(all.stream(), Stream.of(added)).toList();
        int groups = more.stream().mapToInt(each -> Math.max(1, each.shards())).sum();
        if (groups > CatalogueState.MAX_GROUPS) {
            throw new IllegalArgumentException(field + ": \"" + added.name() + "\" makes " + groups
                    + " groups, and a host runs at most " + CatalogueState.MAX_GROUPS);
        }
        return new Declarations(more);
    }

    /** The declaration of a group or of a set of shards; null if there is none. */
    public @Nullable Declared named(String name) {
        for (Declared each : all) {
            if (each.name().equals(name)) {
                return each;
            }
        }
        return null;
    }

    /** Lists the names for an error, such as {@code [orders, carts/0 to carts/63]}. */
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
