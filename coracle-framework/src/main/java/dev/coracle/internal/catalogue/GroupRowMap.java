package dev.coracle.internal.catalogue;

import java.util.AbstractMap;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An immutable map of the catalogue's groups by name. A modified copy shares most of its hash buckets with the
 * original, so neither making a change nor finding the changes visits all groups. Iteration visits all groups in name
 * order.
 */
public final class GroupRowMap extends AbstractMap<String, GroupRow> {
    private static final int BUCKETS = 256;

    static final GroupRowMap EMPTY = new GroupRowMap(Collections.nCopies(BUCKETS, Map.of()), 0, ReplicaCounts.EMPTY);

    private final List<Map<String, GroupRow>> buckets;
    private final int size;
    private final ReplicaCounts census;

    /** The groups sorted by name. Computed at the first iteration, and null until then. */
    private volatile @Nullable Map<String, GroupRow> sorted;

    private GroupRowMap(List<Map<String, GroupRow>> buckets, int size, ReplicaCounts census) {
        this.buckets = buckets;
        this.size = size;
        this.census = census;
    }

    /**
     * Returns a copy without the {@code deleted} rows, in which the {@code put} rows are added or replace the rows with
     * the same names.
     */
    GroupRowMap with(Collection<GroupRow> deleted, Collection<GroupRow> put) {
        List<Map<String, GroupRow>> next = new ArrayList<>(buckets);
        List<GroupRow> removed = new ArrayList<>();
        for (GroupRow row : deleted) {
            removed.add(Objects.requireNonNull(writable(next, row).remove(row.name())));
        }
        for (GroupRow row : put) {
            Optional.ofNullable(writable(next, row).put(row.name(), row)).ifPresent(removed::add);
        }
        return new GroupRowMap(next, size + put.size() - removed.size(), census.with(removed, List.copyOf(put)));
    }

    private static Map<String, GroupRow> writable(List<Map<String, GroupRow>> next, GroupRow row) {
        int index = bucketOf(row.name());
        next.set(index, new HashMap<>(next.get(index)));
        return next.get(index);
    }

    private static int bucketOf(Object name) {
        return Math.floorMod(name.hashCode(), BUCKETS);
    }

    /**
     * Returns the sorted names of the groups that were added, changed or deleted since an earlier version of this map.
     */
    @SuppressWarnings("ReferenceEquality") // A bucket that both maps share is unchanged.
    public Set<String> changedSince(GroupRowMap earlier) {
        Set<String> names = new TreeSet<>();
        for (int i = 0; i < BUCKETS; i++) {
            Map<String, GroupRow> old = earlier.buckets.get(i);
            Map<String, GroupRow> current = buckets.get(i);
            if (old != current) {
                Stream.concat(old.keySet().stream(), current.keySet().stream())
                        .filter(name -> !Objects.equals(old.get(name), current.get(name)))
                        .forEach(names::add);
            }
        }
        return names;
    }

    public ReplicaCounts census() {
        return census;
    }

    @Override
    public @Nullable GroupRow get(Object name) {
        return buckets.get(bucketOf(name)).get(name);
    }

    @Override
    public boolean containsKey(Object name) {
        return get(name) != null;
    }

    @Override
    public int size() {
        return size;
    }

    @Override
    public Set<Map.Entry<String, GroupRow>> entrySet() {
        Map<String, GroupRow> all = sorted;
        if (all == null) {
            Map<String, GroupRow> collected = new TreeMap<>();
            buckets.forEach(collected::putAll);
            all = Collections.unmodifiableMap(collected);
            sorted = all;
        }
        return all.entrySet();
    }
}
