package dev.coracle.internal.catalogue;

import dev.coracle.internal.base.Ids;
import dev.coracle.internal.bytes.ByteReader;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.bytes.ByteWriter;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A group in the catalogue. Only {@code additions}, {@code replicas} and {@code assignment} ever change.
 *
 * @param id counts the groups from 1, in the order of their creation
 * @param firstMembers the voters of the group's first entries, ascending. Only these replicas may write those entries
 *     themselves. Empty if the group began with a snapshot
 * @param additions how many replicas were placed after the creation
 * @param replicas at most one on each host, ascending by host
 * @param assignment null if the group has a replica on each voter of the root group
 */
public record GroupRow(
        long id,
        String name,
        GroupTraits traits,
        long clusterId,
        List<Long> firstMembers,
        int additions,
        List<ReplicaRow> replicas,
        @Nullable Assignment assignment) {
    // The first byte of a row.
    private static final int ON_EVERY_VOTER = 0;
    private static final int ASSIGNED = 1;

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
        this(id, name, traits, clusterId, firstMembers, additions, replicas, null);
    }

    /** The replica on a host, or null if it has none. */
    public @Nullable ReplicaRow replicaOn(long host) {
        return replicas.stream()
                .filter(replica -> replica.host() == host)
                .findFirst()
                .orElse(null);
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

    /** Replaces the ids of this group's members in a text by those of their hosts, which are what operators know. */
    public String namingHosts(String text) {
        String named = text;
        for (ReplicaRow replica : replicas) {
            named = named.replace(Ids.nameOf(replica.memberId()), Ids.nameOf(replica.host()));
        }
        return named;
    }

    GroupRow with(int newAdditions, List<ReplicaRow> newReplicas, @Nullable Assignment newAssignment) {
        return new GroupRow(id, name, traits, clusterId, firstMembers, newAdditions, newReplicas, newAssignment);
    }

    /** The row as clients get it. They need only the replicas, and those of release a5da3a54 cannot read an assignment. */
    public GroupRow forClients() {
        return with(additions, replicas, null);
    }

    /** Encodes the row, for a snapshot or a reply. */
    public void write(ByteWriter out) {
        traits.write(out.int8(assignment == null ? ON_EVERY_VOTER : ASSIGNED)
                .int64(id)
                .text(name));
        out.int64(clusterId).ids(firstMembers).int32(additions).int32(replicas.size());
        replicas.forEach(replica -> replica.write(out));
        if (assignment != null) {
            assignment.write(out);
        }
    }

    public static GroupRow read(ByteReader in) throws MalformedException {
        int wish = in.int8("wish");
        ByteReader.require(
                wish == ON_EVERY_VOTER || wish == ASSIGNED, "wish", wish + " is not known here, update this node");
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
            Assignment assignment = wish == ASSIGNED ? Assignment.read(in) : null;
            return new GroupRow(id, name, traits, clusterId, firstMembers, additions, replicas, assignment);
        } catch (IllegalArgumentException e) {
            throw new MalformedException("group", String.valueOf(e.getMessage()));
        }
    }
}
