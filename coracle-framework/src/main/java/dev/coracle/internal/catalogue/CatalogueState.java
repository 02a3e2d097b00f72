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
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The catalogue as of one entry of the root group. Immutable, and equal on all hosts at the same index.
 *
 * @param hosts the voters of the root group, ascending
 * @param groups the groups by name
 * @param shards the number of shards of each set. A set is here together with all its groups, or not at all. Never changed
 * @param nextGroup above every id that a group has had
 * @param nextKey above every key that a replica has had
 * @param paused whether an operator has stopped the planning of moves
 */
public record CatalogueState(
        List<Long> hosts,
        Rows groups,
        SortedMap<String, Integer> shards,
        long nextGroup,
        long nextKey,
        boolean paused,
        Deletions deletions) {
    /** The most groups beside the root group, including those whose deletion is pending. */
    public static final int MAX_GROUPS = 2048;

    /** The most replicas on one host. */
    public static final int MAX_REPLICAS = 256;

    /** The most hosts among which groups are placed. */
    public static final int MAX_HOSTS = 32;

    /** The catalogue before the first entry. The root group has the id and the key 0. */
    public static final CatalogueState EMPTY =
            new CatalogueState(List.of(), Rows.EMPTY, Collections.emptySortedMap(), 1, 1, false, Deletions.NONE);

    private static final int FIRST_VERSION = 1;

    /** Adds assignments and the pause. It is written only if there are any, since release a5da3a54 stops at it. */
    private static final int WITH_ASSIGNMENTS = 2;

    /** Adds deletions, and rows that are created or seeded. It is likewise written only if there are any. */
    private static final int VERSION = 3;

    /** The catalogue of one host whose groups are still to be restored. They count as deleted, so that no declaration creates them empty. */
    public static CatalogueState awaiting(long host, Collection<String> names) {
        return new CatalogueState(
                List.of(host),
                Rows.EMPTY,
                EMPTY.shards,
                names.size() + 1L,
                1,
                false,
                new Deletions(Deletions.NONE.pending(), new TreeSet<>(names)));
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
        return groups.census().assigned() > 0;
    }

    /** The state as clients get it; see {@link GroupRow#forClients}. */
    public CatalogueState forClients() {
        Rows rows = Rows.EMPTY.with(
                List.of(), groups.values().stream().map(GroupRow::forClients).toList());
        return new CatalogueState(hosts, rows, shards, nextGroup, nextKey, false, Deletions.NONE);
    }

    /**
     * The same for a name that an operator has given.
     *
     * @throws IllegalArgumentException if there is no such group
     */
    public GroupRow require(String name) {
        GroupRow row = groups.get(name);
        if (row == null) {
            throw new IllegalArgumentException(
                    "there is no such group; the name of a shard ends with its number, as in carts/0");
        }
        return row;
    }

    /** The group with a name, or the first shard of the set with that name; null if there is neither. */
    public @Nullable GroupRow first(String name) {
        return groups.get(shards.containsKey(name) ? GroupNames.shard(name, 0) : name);
    }

    /** The group with a name, or all shards of the set with that name. */
    public List<GroupRow> all(String name) {
        return GroupNames.ofSet(name, shards.getOrDefault(name, 0)).stream()
                .flatMap(group -> Stream.ofNullable(groups.get(group)))
                .toList();
    }

    /** The state without some rows, for a plan that replaces them. */
    public CatalogueState without(List<GroupRow> rows) {
        return new CatalogueState(hosts, groups.with(rows, List.of()), shards, nextGroup, nextKey, paused, deletions);
    }

    /** How many groups have ever been deleted. */
    public long deleted() {
        return nextGroup - 1 - groups.size();
    }

    /** Whether a declaration of this name still has to be logged: to create its groups, or to protect those that were created. */
    public boolean awaitsDeclaration(String name) {
        GroupRow first = first(name);
        return first == null ? !deletions.declared().contains(name) : first.created();
    }

    /** Why so many groups cannot be added; null if they can. */
    public @Nullable String lackOfRoom(long added) {
        int existing = groups.size() + deletions.pending().size();
        return existing + added <= MAX_GROUPS
                ? null
                : "groups: " + existing + " exist, and with " + added + " more there would be over " + MAX_GROUPS
                        + "; delete some, or use a second cluster";
    }

    /** Whether a group or a set of shards has this name. */
    public boolean has(String name) {
        return groups.containsKey(name) || shards.containsKey(name);
    }

    /** Why a declaration contradicts what exists under its name; null if it agrees, or nothing exists. */
    public @Nullable String conflict(Declaration declared) {
        String name = declared.name();
        int count = shards.getOrDefault(name, 0);
        GroupRow first = first(name);
        if (first == null) {
            return null;
        }
        String conflict = count == declared.shards()
                ? first.traits().conflict(declared.traits())
                : "is " + describe(count) + ", and is declared as " + describe(declared.shards());
        return conflict == null
                ? null
                : "\"" + name + "\" " + conflict + "; that cannot change, so declare it as it is, or use another name"
                        + first.traits().adviceFor(declared.traits());
    }

    private static String describe(int shards) {
        return shards == 0 ? "a single group" : "a set of " + shards + (shards == 1 ? " shard" : " shards");
    }

    public byte[] encode() {
        int version =
                !deletions.isEmpty() || groups.values().stream().anyMatch(row -> row.created() || row.seed() != null)
                        ? VERSION
                        : paused || hasAssignments() ? WITH_ASSIGNMENTS : FIRST_VERSION;
        ByteWriter out =
                new ByteWriter().int8(version).ids(hosts).int64(nextGroup).int64(nextKey);
        out.int32(groups.size());
        groups.values().forEach(row -> row.write(out));
        out.int32(shards.size());
        shards.forEach((set, count) -> out.text(set).int32(count));
        if (version >= WITH_ASSIGNMENTS) {
            out.bool(paused);
        }
        if (version == VERSION) {
            deletions.write(out);
        }
        return out.toByteArray();
    }

    public static CatalogueState decode(byte[] bytes) throws MalformedException {
        ByteReader in = new ByteReader(bytes);
        int version = in.int8("version");
        ByteReader.require(
                version >= FIRST_VERSION && version <= VERSION,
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
        boolean paused = version >= WITH_ASSIGNMENTS && in.bool("paused");
        Deletions deletions = version == VERSION ? Deletions.read(in) : Deletions.NONE;
        in.end("catalogue");
        try {
            requireDistinctNumbers(groups.values(), nextGroup, nextKey);
            requireCompleteSets(shards, groups.keySet());
            return new CatalogueState(
                    List.copyOf(hosts),
                    Rows.EMPTY.with(List.of(), groups.values()),
                    shards,
                    nextGroup,
                    nextKey,
                    paused,
                    deletions);
        } catch (IllegalArgumentException e) {
            throw new MalformedException("catalogue", String.valueOf(e.getMessage()));
        }
    }

    /** The same rows with other voters, for planning ahead. */
    public CatalogueState withHosts(List<Long> voters) {
        return new CatalogueState(
                voters.stream().sorted().toList(), groups, shards, nextGroup, nextKey, paused, deletions);
    }
}
