package dev.coracle.internal.hosts.catalogue;

import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.requests.effects.CatalogueView;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One group's record in the cluster's catalogue of groups. The group's ID, name and traits never change. Its cluster ID
 * changes only through a restore or recovery ({@link GroupRestorePlan}).
 *
 * @param id the group's ID, assigned from 1 in order of creation
 * @param firstMembers the initial voters in ascending order, or an empty list if the group started from a snapshot.
 *     Only these members may write the group's bootstrap entries.
 * @param additions the number of replicas that have been added since the group was created
 * @param replicas the replicas, at most one per host, sorted by host ID
 * @param assignment the placement decisions, or null if the group has a replica on every voter of the root group
 * @param created whether the group was created at run time and the application has never declared its name at startup
 * @param seed the replica from which the group was restored or recovered, or null if there is no such replica
 */
public record GroupMetadata(
        long id,
        String name,
        ImmutableGroupProperties traits,
        long clusterId,
        List<Long> firstMembers,
        int additions,
        List<ReplicaMetadata> replicas,
        @Nullable ReplicaAssignment assignment,
        boolean created,
        @Nullable RestoreSourceReplica seed)
        implements CatalogueView.Group {
    // The flag bits in the first byte of a group's encoded metadata.
    private static final int ASSIGNED = 1;
    private static final int CREATED = 2;
    private static final int SEEDED = 4;

    public GroupMetadata {
        firstMembers = List.copyOf(firstMembers);
        replicas = List.copyOf(replicas);
        long lastHost = 0;
        for (ReplicaMetadata replica : replicas) {
            if (replica.host() <= lastHost || replica.memberId() >>> Integer.SIZE > additions) {
                throw new IllegalArgumentException("replicas: " + replicas + " must ascend by host, and stem from the "
                        + additions + " additions");
            }
            lastHost = replica.host();
        }
    }

    /** Creates the metadata of a group that has a replica on every voting host of the cluster. */
    public GroupMetadata(
            long id,
            String name,
            ImmutableGroupProperties traits,
            long clusterId,
            List<Long> firstMembers,
            int additions,
            List<ReplicaMetadata> replicas) {
        this(id, name, traits, clusterId, firstMembers, additions, replicas, null, false, null);
    }

    /** Returns the group's replica on a host, or null if that host has none. */
    public @Nullable ReplicaMetadata replicaOn(long host) {
        for (ReplicaMetadata replica : replicas) {
            if (replica.host() == host) {
                return replica;
            }
        }
        return null;
    }

    /**
     * Returns the details of this group's restore or recovery if the group was rebuilt from the given replica's log,
     * and null otherwise.
     */
    public @Nullable RestoreSourceReplica seedOf(ReplicaMetadata replica) {
        return seed != null && seed.key() == replica.key() ? seed : null;
    }

    /**
     * Returns whether the given host has, or should have, a replica of this group. The result is always true for a
     * group that runs on every voting host.
     */
    public boolean concerns(long host) {
        return assignment == null || replicaOn(host) != null;
    }

    /** Returns the ID of the host to which a replica is being moved, or 0 if no move is in progress. */
    public long target() {
        return assignment == null ? 0 : assignment.target();
    }

    /** Returns whether a replica is being moved to or from the given host. */
    public boolean isMoving(long host) {
        ReplicaMetadata replica = assignment == null ? null : replicaOn(host);
        return replica != null && (replica.leaving() || host == target());
    }

    /** Returns the IDs of the hosts of all replicas, in ascending order. */
    public List<Long> hosts() {
        return replicas.stream().map(ReplicaMetadata::host).toList();
    }

    /**
     * Returns the hosts whose replicas are leaving or, if {@code leaving} is false, those whose replicas are staying,
     * in ascending order.
     */
    public List<Long> hosts(boolean leaving) {
        return replicas.stream()
                .filter(replica -> replica.leaving() == leaving)
                .map(ReplicaMetadata::host)
                .toList();
    }

    /** Returns the member IDs of the replicas that are not leaving, sorted by host ID. */
    public List<Long> staying() {
        return replicas.stream()
                .filter(replica -> !replica.leaving())
                .map(ReplicaMetadata::memberId)
                .toList();
    }

    /**
     * Returns the members in order of preference for leadership, omitting those that are leaving the group. If the
     * group has an assigned leader, that member comes first. The order otherwise depends on the group ID, so that
     * leaders are spread evenly across the hosts, even after one host fails.
     */
    public List<Long> leaderOrder() {
        List<Long> remaining = new ArrayList<>(staying());
        List<Long> order = new ArrayList<>();
        ReplicaMetadata chosen = assignment == null ? null : replicaOn(assignment.leader());
        if (chosen != null && remaining.remove(Long.valueOf(chosen.memberId()))) {
            order.add(chosen.memberId());
        }
        long turn = id - 1;
        for (int left = remaining.size(); left > 0; left--) {
            order.add(remaining.remove(Math.floorMod(turn, left)));
            turn /= left;
        }
        return List.copyOf(order);
    }

    /** Returns the ID of the host that should lead the group, or 0 if all replicas are leaving. */
    public long leaderHost() {
        List<Long> order = leaderOrder();
        return order.isEmpty() ? 0 : MemberIds.hostOf(order.get(0));
    }

    /**
     * Rewrites an error or warning message for operators, who know only host IDs: replaces each of this group's member
     * IDs with the ID of that member's host. Unlike {@link MemberIds#namingHosts}, this method also replaces IDs
     * that do not follow the word "node".
     */
    public String namingHosts(String text) {
        String named = MemberIds.namingHosts(text);
        for (ReplicaMetadata replica : replicas) {
            if (replica.memberId() != replica.host()) {
                named = named.replaceAll("\\b" + replica.memberId() + "\\b", Long.toString(replica.host()));
            }
        }
        return named;
    }

    GroupMetadata with(int newAdditions, List<ReplicaMetadata> newReplicas, @Nullable ReplicaAssignment newAssignment) {
        RestoreSourceReplica kept =
                seed != null && newReplicas.stream().anyMatch(replica -> replica.key() == seed.key()) ? seed : null;
        return new GroupMetadata(
                id, name, traits, clusterId, firstMembers, newAdditions, newReplicas, newAssignment, created, kept);
    }

    GroupMetadata declared() {
        return new GroupMetadata(
                id, name, traits, clusterId, firstMembers, additions, replicas, assignment, false, seed);
    }

    /**
     * Returns a copy of this record to send to clients. The copy omits {@code assignment}, {@code created} and
     * {@code seed}. No client needs these fields.
     */
    public GroupMetadata forClients() {
        return new GroupMetadata(id, name, traits, clusterId, firstMembers, additions, replicas);
    }

    /** Encodes this record for a snapshot or a response. */
    public void write(ByteWriter out) {
        int flags = (assignment == null ? 0 : ASSIGNED) | (created ? CREATED : 0) | (seed == null ? 0 : SEEDED);
        traits.write(out.int8(flags).int64(id).text(name));
        out.int64(clusterId).ids(firstMembers).int32(additions).int32(replicas.size());
        replicas.forEach(replica -> replica.write(out));
        if (assignment != null) {
            assignment.write(out);
        }
        if (seed != null) {
            seed.write(out);
        }
    }

    public static GroupMetadata read(ByteReader in) throws MalformedException {
        int flags = in.int8("flags");
        ByteReader.require(
                (flags & ~(ASSIGNED | CREATED | SEEDED)) == 0, "flags", flags + " is not known here, update this node");
        try {
            long id = in.int64("id");
            String name = in.text("name");
            ImmutableGroupProperties traits = ImmutableGroupProperties.read(in);
            long clusterId = in.int64("clusterId");
            List<Long> firstMembers = in.ids("firstMembers");
            int additions = in.int32("additions");
            List<ReplicaMetadata> replicas = new ArrayList<>();
            for (int i = in.count("replicas", 17); i > 0; i--) {
                replicas.add(ReplicaMetadata.read(in));
            }
            ReplicaAssignment assignment = (flags & ASSIGNED) == 0 ? null : ReplicaAssignment.read(in);
            RestoreSourceReplica seed = (flags & SEEDED) == 0 ? null : RestoreSourceReplica.read(in);
            return new GroupMetadata(
                    id,
                    name,
                    traits,
                    clusterId,
                    firstMembers,
                    additions,
                    replicas,
                    assignment,
                    (flags & CREATED) != 0,
                    seed);
        } catch (IllegalArgumentException e) {
            throw new MalformedException("group", String.valueOf(e.getMessage()));
        }
    }

    /**
     * Returns whether the group was restored from a backup into a running cluster, or rebuilt from a surviving replica.
     */
    @Override
    public boolean isRestored() {
        return firstMembers.isEmpty();
    }
}
