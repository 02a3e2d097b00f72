package dev.coracle.internal.catalogue;

import dev.coracle.internal.bytes.ByteReader;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.bytes.ByteWriter;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The catalogue as of one entry of the root group. Immutable, and equal on all hosts at the same index.
 *
 * @param hosts the voters of the root group, ascending
 * @param groups the groups by name
 * @param shards the number of shards of each set. A set is here together with all its groups, or not at all
 * @param nextGroup above every id that a group has had
 * @param nextKey above every key that a replica has had
 * @param paused whether an operator has stopped the planning of moves
 */
public record CatalogueState(
        List<Long> hosts,
        SortedMap<String, GroupRow> groups,
        SortedMap<String, Integer> shards,
        long nextGroup,
        long nextKey,
        boolean paused) {
    /** The most groups that can be declared, beside the root group. */
    public static final int MAX_GROUPS = 256;

    /** The most hosts among which groups are placed. */
    public static final int MAX_HOSTS = 32;

    /** The catalogue before the first entry. The root group has the id and the key 0. */
    public static final CatalogueState EMPTY =
            new CatalogueState(List.of(), new TreeMap<>(), new TreeMap<>(), 1, 1, false);

    private static final int FIRST_VERSION = 1;

    /** Adds assignments and the pause. It is written only if there are any, since release a5da3a54 stops at it. */
    private static final int VERSION = 2;

    public CatalogueState {
        hosts = List.copyOf(hosts);
        groups = Collections.unmodifiableSortedMap(new TreeMap<>(groups));
        shards = Collections.unmodifiableSortedMap(new TreeMap<>(shards));
        requireDistinctNumbers(groups.values(), nextGroup, nextKey);
        requireCompleteSets(shards, groups.keySet());
    }

    private static void requireDistinctNumbers(Collection<GroupRow> rows, long nextGroup, long nextKey) {
        Set<Long> ids = new HashSet<>();
        Set<Long> keys = new HashSet<>();
        for (GroupRow row : rows) {
            requireNew("id", row.id(), nextGroup, ids);
            row.replicas().forEach(replica -> requireNew("key", replica.key(), nextKey, keys));
        }
    }

    private static void requireNew(String field, long number, long next, Set<Long> seen) {
        if (number < 1 || number >= next || !seen.add(number)) {
            throw new IllegalArgumentException(field + ": " + number + " must be 1 to " + (next - 1) + ", and unique");
        }
    }

    private static void requireCompleteSets(SortedMap<String, Integer> shards, Set<String> names) {
        shards.forEach((set, count) -> {
            int found = 0;
            while (names.contains(GroupNames.shard(set, found))) {
                found++;
            }
            if (found == 0 || found != count) {
                throw new IllegalArgumentException("shards: \"" + set + "\" has " + found + " of " + count + " groups");
            }
        });
    }

    /** The group with a name such as {@code orders} or {@code carts/7}, or null if there is none. */
    public @Nullable GroupRow group(String name) {
        return groups.get(name);
    }

    /** The groups that have a replica on a host, leaving or not, in the order of their names. */
    public List<GroupRow> groupsOn(long host) {
        return groups.values().stream()
                .filter(row -> row.replicaOn(host) != null)
                .toList();
    }

    /** Whether any group runs on only some of the hosts. */
    public boolean hasAssignments() {
        return groups.values().stream().anyMatch(row -> row.assignment() != null);
    }

    /** The state as clients get it; see {@link GroupRow#forClients}. */
    public CatalogueState forClients() {
        SortedMap<String, GroupRow> rows = new TreeMap<>(groups);
        rows.replaceAll((name, row) -> row.forClients());
        return new CatalogueState(hosts, rows, shards, nextGroup, nextKey, false);
    }

    /** Whether a group or a set of shards has this name. */
    public boolean has(String name) {
        return groups.containsKey(name) || shards.containsKey(name);
    }

    /** Why a declaration contradicts what exists under its name; null if it agrees, or nothing exists. */
    public @Nullable String conflict(Declaration declared) {
        String name = declared.name();
        int count = shards.getOrDefault(name, 0);
        GroupRow first = groups.get(count == 0 ? name : GroupNames.shard(name, 0));
        if (first == null) {
            return null;
        }
        String conflict = count == declared.shards()
                ? first.traits().conflict(declared.traits())
                : "is " + describe(count) + ", and is declared as " + describe(declared.shards());
        return conflict == null
                ? null
                : "\"" + name + "\" " + conflict + "; that cannot change, so declare it as it is, or use another name";
    }

    private static String describe(int shards) {
        return shards == 0 ? "a single group" : "a set of " + shards + (shards == 1 ? " shard" : " shards");
    }

    public byte[] encode() {
        int version = paused || hasAssignments() ? VERSION : FIRST_VERSION;
        ByteWriter out =
                new ByteWriter().int8(version).ids(hosts).int64(nextGroup).int64(nextKey);
        out.int32(groups.size());
        groups.values().forEach(row -> row.write(out));
        out.int32(shards.size());
        shards.forEach((set, count) -> out.text(set).int32(count));
        return (version == VERSION ? out.bool(paused) : out).toByteArray();
    }

    public static CatalogueState decode(byte[] bytes) throws MalformedException {
        ByteReader in = new ByteReader(bytes);
        int version = in.int8("version");
        ByteReader.require(
                version == FIRST_VERSION || version == VERSION,
                "version",
                version + " is not known here, update this node");
        List<Long> hosts = in.ids("hosts");
        long nextGroup = in.int64("nextGroup");
        long nextKey = in.int64("nextKey");
        SortedMap<String, GroupRow> groups = new TreeMap<>();
        for (int i = in.count("groups", 1); i > 0; i--) {
            GroupRow row = GroupRow.read(in);
            ByteReader.require(groups.put(row.name(), row) == null, "groups", "a name occurs twice");
        }
        SortedMap<String, Integer> shards = new TreeMap<>();
        for (int i = in.count("sets", 8); i > 0; i--) {
            ByteReader.require(shards.put(in.text("set"), in.int32("shards")) == null, "sets", "a name occurs twice");
        }
        boolean paused = version == VERSION && in.bool("paused");
        in.end("catalogue");
        try {
            return new CatalogueState(hosts, groups, shards, nextGroup, nextKey, paused);
        } catch (IllegalArgumentException e) {
            throw new MalformedException("catalogue", String.valueOf(e.getMessage()));
        }
    }
}
