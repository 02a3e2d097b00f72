package dev.coracle.internal.hosts.catalogue;

import dev.coracle.internal.foundation.base.GroupNames;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.requests.effects.CatalogueView;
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
 * The catalogue of all Raft groups and their replicas, as of one log index of the root group, which replicates it.
 * Immutable, and equal on all hosts at the same index.
 *
 * @param hosts the IDs of the root group's voters, in ascending order
 * @param groups the groups by name
 * @param shards the number of shards in each shard set. A set is listed only while all its shards are in
 *     {@code groups}. The map is never modified
 * @param nextGroup the next group ID, which is higher than any used so far
 * @param nextKey the next key for a replica's data in a host's shared log, which is higher than any used so far
 * @param paused whether an operator has paused the planning of replica moves
 */
public record GroupCatalogueState(
        List<Long> hosts,
        GroupMetadataMap groups,
        SortedMap<String, Integer> shards,
        long nextGroup,
        long nextKey,
        boolean paused,
        DeletedGroupRecords deletions)
        implements CatalogueView {
    /** The maximum number of groups, excluding the root group and including groups whose deletion is pending. */
    public static final int MAX_GROUPS = 2048;

    /** The maximum number of replicas on one host. */
    public static final int MAX_REPLICAS = 256;

    /** The maximum number of hosts among which groups are placed. */
    public static final int MAX_HOSTS = 32;

    /**
     * The initial, empty state. Group IDs and replica storage keys start at 1, because 0 is reserved for the cluster's
     * metadata group (the root group).
     */
    public static final GroupCatalogueState EMPTY = new GroupCatalogueState(
            List.of(), GroupMetadataMap.EMPTY, Collections.emptySortedMap(), 1, 1, false, DeletedGroupRecords.NONE);

    private static final int FIRST_VERSION = 1;

    /**
     * The encoding version that adds per-group replica placement and the flag that pauses replica moves. It is written
     * only if these features are in use, because it needs level 7.
     */
    private static final int WITH_ASSIGNMENTS = 2;

    /**
     * The encoding version that can also represent deleted groups, restored groups, and groups created at run time.
     * This version is written only if the cluster's catalogue of groups has such a group.
     */
    private static final int WITH_DELETIONS = 3;

    /** The encoding version of level 11, which is written only once a deletion is {@linkplain #isInDoubt in doubt}. */
    private static final int WITH_DOUBTS = 4;

    /** The encoding version of level 11 that is written once there is an {@linkplain DeletedGroupRecords#epoch epoch}. */
    private static final int WITH_EPOCH = 5;

    /**
     * Returns the initial catalogue for a cluster of one host, into which the named groups are about to be restored.
     * The cluster's catalogue of groups lists those groups as deleted. Otherwise the host would create them as empty
     * groups before the restore, because the application declares them.
     */
    public static GroupCatalogueState awaiting(long host, Collection<String> names) {
        return new GroupCatalogueState(
                List.of(host),
                GroupMetadataMap.EMPTY,
                EMPTY.shards,
                names.size() + 1L,
                1,
                false,
                new DeletedGroupRecords(
                        DeletedGroupRecords.NONE.pending(),
                        new TreeSet<>(names),
                        DeletedGroupRecords.NONE.inDoubt(),
                        0));
    }

    private static void requireDistinctNumbers(Collection<GroupMetadata> groups, long nextGroup, long nextKey) {
        Set<Long> ids = new HashSet<>();
        Set<Long> keys = new HashSet<>();
        for (GroupMetadata group : groups) {
            requireNew("id", group.id(), nextGroup, ids);
            group.replicas().forEach(replica -> requireNew("key", replica.key(), nextKey, keys));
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

    /** Returns the group with a name such as {@code orders} or {@code carts/7}, or null if there is none. */
    @Override
    public @Nullable GroupMetadata group(String name) {
        return groups.get(name);
    }

    /** Returns the groups that have a replica on a host, including replicas that are leaving, sorted by name. */
    public List<GroupMetadata> groupsOn(long host) {
        return groups.values().stream()
                .filter(group -> group.replicaOn(host) != null)
                .toList();
    }

    /** Returns whether any group runs on only some of the hosts. */
    public boolean hasAssignments() {
        return groups.census().assigned() > 0;
    }

    /**
     * Returns a copy of this catalogue without the fields that clients do not need. See
     * {@link GroupMetadata#forClients}.
     */
    public GroupCatalogueState forClients() {
        GroupMetadataMap groupMetadata = GroupMetadataMap.EMPTY.with(
                List.of(),
                groups.values().stream().map(GroupMetadata::forClients).toList());
        return new GroupCatalogueState(
                hosts, groupMetadata, shards, nextGroup, nextKey, false, DeletedGroupRecords.NONE);
    }

    /**
     * Returns the group with the given name, which comes from an operator's request.
     *
     * @throws IllegalArgumentException if there is no such group
     */
    public GroupMetadata require(String name) {
        GroupMetadata group = groups.get(name);
        if (group == null) {
            throw new IllegalArgumentException(
                    "there is no such group; the name of a shard ends with its number, as in carts/0");
        }
        return group;
    }

    /**
     * Returns the group with the given name, or the first shard of the shard set with that name, or null if there is
     * neither.
     */
    @Override
    public @Nullable GroupMetadata first(String name) {
        return groups.get(shards.containsKey(name) ? GroupNames.shard(name, 0) : name);
    }

    /** Returns the group with the given name, or all shards of the shard set with that name. */
    public List<GroupMetadata> all(String name) {
        return GroupNames.ofSet(name, shards.getOrDefault(name, 0)).stream()
                .flatMap(group -> Stream.ofNullable(groups.get(group)))
                .toList();
    }

    /**
     * Returns a copy of this catalogue without the given groups. The copy is used to plan the groups that will replace
     * them.
     */
    public GroupCatalogueState without(List<GroupMetadata> groupMetadata) {
        return new GroupCatalogueState(
                hosts, groups.with(groupMetadata, List.of()), shards, nextGroup, nextKey, paused, deletions);
    }

    /** Returns the number of groups that have ever been deleted. */
    @Override
    public long deleted() {
        return nextGroup - 1 - groups.size();
    }

    /**
     * Returns whether the application's declaration of the named group or shard set still has to be written to the log.
     * That is the case if its groups have not been created yet, or if they were created at run time and are not yet
     * recorded as declared.
     */
    public boolean awaitsDeclaration(String name) {
        GroupMetadata first = first(name);
        return first == null ? !deletions.declared().contains(name) : first.created();
    }

    /** Returns the reason why the given number of groups cannot be added, or null if there is enough capacity. */
    public @Nullable String lackOfRoom(long added) {
        int existing = groups.size() + deletions.pending().size();
        return existing + added <= MAX_GROUPS
                ? null
                : "groups: " + existing + " exist, and with " + added + " more there would be over " + MAX_GROUPS
                        + "; delete some, or use a second cluster";
    }

    /** Returns whether a group or a shard set has the given name. */
    @Override
    public boolean has(String name) {
        return groups.containsKey(name) || shards.containsKey(name);
    }

    @Override
    public int shardCount(String name) {
        return shards.getOrDefault(name, 0);
    }

    @Override
    public boolean isDeletedDeclaration(String name) {
        return deletions.declared().contains(name);
    }

    @Override
    public boolean isInDoubt(long id) {
        return deletions.inDoubt().contains(id);
    }

    /**
     * Returns a description of how a declaration conflicts with the existing group or shard set of that name, or null
     * if there is no conflict.
     */
    public @Nullable String conflict(GroupDeclaration declared) {
        String name = declared.name();
        int count = shards.getOrDefault(name, 0);
        GroupMetadata first = first(name);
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

    /** Returns the oldest encoding version that can represent this catalogue. */
    private int version() {
        if (deletions.epoch() > 0) {
            return WITH_EPOCH;
        }
        if (!deletions.inDoubt().isEmpty()) {
            return WITH_DOUBTS;
        }
        if (!deletions.isEmpty()
                || groups.values().stream().anyMatch(group -> group.created() || group.seed() != null)) {
            return WITH_DELETIONS;
        }
        return paused || hasAssignments() ? WITH_ASSIGNMENTS : FIRST_VERSION;
    }

    /** Returns whether a group that is older than the given one has been deleted. */
    public boolean hasDeletedBefore(GroupMetadata group) {
        return groups.values().stream().filter(other -> other.id() < group.id()).count() < group.id() - 1;
    }

    public byte[] encode() {
        int version = version();
        ByteWriter out =
                new ByteWriter().int8(version).ids(hosts).int64(nextGroup).int64(nextKey);
        out.int32(groups.size());
        groups.values().forEach(group -> group.write(out));
        out.int32(shards.size());
        shards.forEach((set, count) -> out.text(set).int32(count));
        if (version >= WITH_ASSIGNMENTS) {
            out.bool(paused);
        }
        if (version >= WITH_DELETIONS) {
            deletions.write(out);
        }
        if (version >= WITH_DOUBTS) {
            out.ids(deletions.inDoubt());
        }
        if (version >= WITH_EPOCH) {
            out.int64(deletions.epoch());
        }
        return out.toByteArray();
    }

    public static GroupCatalogueState decode(byte[] bytes) throws MalformedException {
        ByteReader in = new ByteReader(bytes);
        int version = in.int8("version");
        ByteReader.require(
                version >= FIRST_VERSION && version <= WITH_EPOCH,
                "version",
                version + " is not known here, update this node");
        List<Long> hosts = in.ids("hosts");
        long nextGroup = in.int64("nextGroup");
        long nextKey = in.int64("nextKey");
        SortedMap<String, GroupMetadata> groups = new TreeMap<>();
        for (int i = in.count("groups", 1); i > 0; i--) {
            GroupMetadata group = GroupMetadata.read(in);
            ByteReader.require(groups.put(group.name(), group) == null, "groups", "a name occurs twice");
        }
        SortedMap<String, Integer> shards = new TreeMap<>();
        for (int i = in.count("sets", 8); i > 0; i--) {
            ByteReader.require(shards.put(in.text("set"), in.int32("shards")) == null, "sets", "a name occurs twice");
        }
        boolean paused = version >= WITH_ASSIGNMENTS && in.bool("paused");
        DeletedGroupRecords deletions =
                version >= WITH_DELETIONS ? DeletedGroupRecords.read(in) : DeletedGroupRecords.NONE;
        if (version >= WITH_DOUBTS) {
            deletions = deletions.withInDoubt(in.ids("inDoubt"));
        }
        if (version >= WITH_EPOCH) {
            deletions = deletions.withEpochAtLeast(in.int64("epoch"));
        }
        in.end("catalogue");
        try {
            requireDistinctNumbers(groups.values(), nextGroup, nextKey);
            requireCompleteSets(shards, groups.keySet());
            return new GroupCatalogueState(
                    List.copyOf(hosts),
                    GroupMetadataMap.EMPTY.with(List.of(), groups.values()),
                    shards,
                    nextGroup,
                    nextKey,
                    paused,
                    deletions);
        } catch (IllegalArgumentException e) {
            throw new MalformedException("catalogue", String.valueOf(e.getMessage()));
        }
    }

    /**
     * Returns a copy of this catalogue in which the root group has the given voters. Used to plan for a membership
     * change that has not happened yet.
     */
    public GroupCatalogueState withHosts(List<Long> voters) {
        return new GroupCatalogueState(
                voters.stream().sorted().toList(), groups, shards, nextGroup, nextKey, paused, deletions);
    }
}
