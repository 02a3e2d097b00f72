package dev.coracle.internal.catalogue;

import dev.coracle.internal.bytes.ByteReader;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.bytes.ByteWriter;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A group in the catalogue. Its id, its name and its traits never change, and its cluster id only by a {@link Founding}.
 *
 * @param id counts the groups from 1, in the order of their creation
 * @param firstMembers the voters of the group's first entries, ascending. Only these replicas may write those entries
 *     themselves. Empty if the group began with a snapshot
 * @param additions how many replicas were placed after the creation
 * @param replicas at most one on each host, ascending by host
 * @param assignment null if the group has a replica on each voter of the root group
 * @param created whether it was created at run time, and no builder has ever declared its name
 * @param seed null unless one of the replicas is the one from which it was restored or recovered
 */
public record GroupRow(
        long id,
        String name,
        GroupTraits traits,
        long clusterId,
        List<Long> firstMembers,
        int additions,
        List<ReplicaRow> replicas,
        @Nullable Assignment assignment,
        boolean created,
        @Nullable Seed seed) {
    // The bits of a row's first byte.
    private static final int ASSIGNED = 1;
    private static final int CREATED = 2;
    private static final int SEEDED = 4;

    public GroupRow {
        firstMembers = List.copyOf(firstMembers);
        replicas = List.copyOf(replicas);
        long lastHost = 0;
        for (ReplicaRow replica : replicas) {
            if (replica.host() <= lastHost || replica.memberId() >>> Integer.SIZE > additions) {
                throw new IllegalArgumentException("replicas: " + replicas + " must ascend by host, and stem from the "
                        + additions + " additions");
            }
            lastHost = replica.host();
        }
    }

    /** A group on every voter. */
    public GroupRow(
            long id,
            String name,
            GroupTraits traits,
            long clusterId,
            List<Long> firstMembers,
            int additions,
            List<ReplicaRow> replicas) {
        this(id, name, traits, clusterId, firstMembers, additions, replicas, null, false, null);
    }

    /** The replica on a host, or null if it has none. */
    public @Nullable ReplicaRow replicaOn(long host) {
        return replicas.stream()
                .filter(replica -> replica.host() == host)
                .findFirst()
                .orElse(null);
    }

    /** Null unless the group was restored or recovered from this replica. */
    public @Nullable Seed seedOf(ReplicaRow replica) {
        return seed != null && seed.key() == replica.key() ? seed : null;
    }

    /** Whether a host has a replica, or gets one as soon as it votes. */
    public boolean concerns(long host) {
        return assignment == null || replicaOn(host) != null;
    }

    /** The host that the move in progress adds; 0 if there is none. */
    public long target() {
        return assignment == null ? 0 : assignment.target();
    }

    /** Whether a host's replica is being moved there or away. */
    public boolean isMoving(long host) {
        ReplicaRow replica = assignment == null ? null : replicaOn(host);
        return replica != null && (replica.leaving() || host == target());
    }

    /** The hosts of all replicas, ascending. */
    public List<Long> hosts() {
        return replicas.stream().map(ReplicaRow::host).toList();
    }

    /** The hosts whose replicas leave, or those whose replicas stay, ascending. */
    public List<Long> hosts(boolean leaving) {
        return replicas.stream()
                .filter(replica -> replica.leaving() == leaving)
                .map(ReplicaRow::host)
                .toList();
    }

    /** The member ids of the replicas that are not leaving, ascending by host. */
    public List<Long> staying() {
        return replicas.stream()
                .filter(replica -> !replica.leaving())
                .map(ReplicaRow::memberId)
                .toList();
    }

    /**
     * The staying members in the order in which they should lead. Groups take turns, so each host comes first equally often,
     * and the groups of one host have their second choices spread evenly too. An assignment chooses the first itself.
     */
    public List<Long> leaderOrder() {
        List<Long> remaining = new ArrayList<>(staying());
        List<Long> order = new ArrayList<>();
        ReplicaRow chosen = assignment == null ? null : replicaOn(assignment.leader());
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

    /** The host that should lead; 0 if all replicas leave. */
    public long leaderHost() {
        List<Long> order = leaderOrder();
        return order.isEmpty() ? 0 : ReplicaRow.hostOf(order.get(0));
    }

    /** Like {@link ReplicaRow#namingHosts}, and also for the bare ids of this group's members, as in a list. */
    public String namingHosts(String text) {
        String named = ReplicaRow.namingHosts(text);
        for (ReplicaRow replica : replicas) {
            if (replica.memberId() != replica.host()) {
                named = named.replaceAll("\\b" + replica.memberId() + "\\b", Long.toString(replica.host()));
            }
        }
        return named;
    }

    GroupRow with(int newAdditions, List<ReplicaRow> newReplicas, @Nullable Assignment newAssignment) {
        Seed kept = seed != null && newReplicas.stream().anyMatch(replica -> replica.key() == seed.key()) ? seed : null;
        return new GroupRow(
                id, name, traits, clusterId, firstMembers, newAdditions, newReplicas, newAssignment, created, kept);
    }

    GroupRow declared() {
        return new GroupRow(id, name, traits, clusterId, firstMembers, additions, replicas, assignment, false, seed);
    }

    /** The row as clients get it. They need only the replicas, and those of release a5da3a54 can read nothing more. */
    public GroupRow forClients() {
        return new GroupRow(id, name, traits, clusterId, firstMembers, additions, replicas);
    }

    /** Encodes the row, for a snapshot or a reply. */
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

    public static GroupRow read(ByteReader in) throws MalformedException {
        int flags = in.int8("flags");
        ByteReader.require(
                (flags & ~(ASSIGNED | CREATED | SEEDED)) == 0, "flags", flags + " is not known here, update this node");
        try {
            long id = in.int64("id");
            String name = in.text("name");
            GroupTraits traits = GroupTraits.read(in);
            long clusterId = in.int64("clusterId");
            List<Long> firstMembers = in.ids("firstMembers");
            int additions = in.int32("additions");
            List<ReplicaRow> replicas = new ArrayList<>();
            for (int i = in.count("replicas", 17); i > 0; i--) {
                replicas.add(ReplicaRow.read(in));
            }
            Assignment assignment = (flags & ASSIGNED) == 0 ? null : Assignment.read(in);
            Seed seed = (flags & SEEDED) == 0 ? null : Seed.read(in);
            return new GroupRow(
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

    /** Whether it was restored into running hosts, or recovered. */
    public boolean isRestored() {
        return firstMembers.isEmpty();
    }
}
