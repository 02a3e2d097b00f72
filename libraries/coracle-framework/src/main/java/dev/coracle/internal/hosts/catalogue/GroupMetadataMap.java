package dev.coracle.internal.hosts.catalogue;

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
 * An immutable map from group name to the group's metadata. A modified copy shares its unchanged hash buckets with the
 * original. Changing the map and comparing two versions of it therefore need not visit all groups. Iteration is in name
 * order.
 */
public final class GroupMetadataMap extends AbstractMap<String, GroupMetadata> {
    private static final int BUCKETS = 256;

    static final GroupMetadataMap EMPTY =
            new GroupMetadataMap(Collections.nCopies(BUCKETS, Map.of()), 0, ReplicaCountsByHost.EMPTY);

    private final List<Map<String, GroupMetadata>> buckets;
    private final int size;
    private final ReplicaCountsByHost replicaCounts;

    /** The groups sorted by name. Computed at the first iteration, and null until then. */
    private volatile @Nullable Map<String, GroupMetadata> sorted;

    private GroupMetadataMap(List<Map<String, GroupMetadata>> buckets, int size, ReplicaCountsByHost replicaCounts) {
        this.buckets = buckets;
        this.size = size;
        this.replicaCounts = replicaCounts;
    }

    /**
     * Returns a copy of this map without the groups in {@code deleted}, and with the groups in {@code put} added or
     * replaced by name.
     */
    GroupMetadataMap with(Collection<GroupMetadata> deleted, Collection<GroupMetadata> put) {
        List<Map<String, GroupMetadata>> next = new ArrayList<>(buckets);
        List<GroupMetadata> removed = new ArrayList<>();
        for (GroupMetadata group : deleted) {
            removed.add(Objects.requireNonNull(writable(next, group).remove(group.name())));
        }
        for (GroupMetadata group : put) {
            Optional.ofNullable(writable(next, group).put(group.name(), group)).ifPresent(removed::add);
        }
        return new GroupMetadataMap(
                next, size + put.size() - removed.size(), replicaCounts.with(removed, List.copyOf(put)));
    }

    private static Map<String, GroupMetadata> writable(List<Map<String, GroupMetadata>> next, GroupMetadata group) {
        int index = bucketOf(group.name());
        next.set(index, new HashMap<>(next.get(index)));
        return next.get(index);
    }

    private static int bucketOf(Object name) {
        return Math.floorMod(name.hashCode(), BUCKETS);
    }

    /**
     * Returns the sorted names of the groups that were added, changed or deleted since an earlier version of this map.
     */
    // Compares hash buckets by identity, to skip the unchanged ones that both versions of the map share.
    @SuppressWarnings("ReferenceEquality")
    public Set<String> changedSince(GroupMetadataMap earlier) {
        Set<String> names = new TreeSet<>();
        for (int i = 0; i < BUCKETS; i++) {
            Map<String, GroupMetadata> old = earlier.buckets.get(i);
            Map<String, GroupMetadata> current = buckets.get(i);
            if (old != current) {
                Stream.concat(old.keySet().stream(), current.keySet().stream())
                        .filter(name -> !Objects.equals(old.get(name), current.get(name)))
                        .forEach(names::add);
            }
        }
        return names;
    }

    public ReplicaCountsByHost census() {
        return replicaCounts;
    }

    @Override
    public @Nullable GroupMetadata get(Object name) {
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
    public Set<Map.Entry<String, GroupMetadata>> entrySet() {
        Map<String, GroupMetadata> all = sorted;
        if (all == null) {
            Map<String, GroupMetadata> collected = new TreeMap<>();
            buckets.forEach(collected::putAll);
            all = Collections.unmodifiableMap(collected);
            sorted = all;
        }
        return all.entrySet();
    }
}
