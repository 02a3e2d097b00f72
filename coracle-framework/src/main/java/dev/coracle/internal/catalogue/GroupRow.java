package dev.coracle.internal.catalogue;

import dev.coracle.internal.base.Ids;
import dev.coracle.internal.bytes.ByteReader;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.bytes.ByteWriter;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A group in the catalogue. Only {@code additions} and {@code replicas} ever change.
 *
 * @param id counts the groups from 1, in the order of their creation
 * @param firstMembers the voters of the group's first entries, ascending. Only these replicas may write those entries
 *     themselves. Empty if the group began with a snapshot
 * @param additions how many replicas were placed after the creation
 * @param replicas at most one on each host, ascending by host
 */
public record GroupRow(
        long id,
        String name,
        GroupTraits traits,
        long clusterId,
        List<Long> firstMembers,
        int additions,
        List<ReplicaRow> replicas) {
    /** The encoded wish that a group exists, with a replica on each voter of the root group. */
    private static final int ON_EVERY_VOTER = 0;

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

    /** The replica on a host, or null if it has none. */
    public @Nullable ReplicaRow replicaOn(long host) {
        return replicas.stream()
                .filter(replica -> replica.host() == host)
                .findFirst()
                .orElse(null);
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
     * and the groups of one host have their second choices spread evenly too.
     */
    public List<Long> leaderOrder() {
        List<Long> remaining = new ArrayList<>(staying());
        List<Long> order = new ArrayList<>();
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

    GroupRow withReplicas(int newAdditions, List<ReplicaRow> newReplicas) {
        return new GroupRow(id, name, traits, clusterId, firstMembers, newAdditions, newReplicas);
    }

    /** Encodes the row, for a snapshot or a reply. */
    public void write(ByteWriter out) {
        traits.write(out.int8(ON_EVERY_VOTER).int64(id).text(name));
        out.int64(clusterId).ids(firstMembers).int32(additions).int32(replicas.size());
        replicas.forEach(replica -> replica.write(out));
    }

    public static GroupRow read(ByteReader in) throws MalformedException {
        int wish = in.int8("wish");
        ByteReader.require(wish == ON_EVERY_VOTER, "wish", wish + " is not known here, update this node");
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
            return new GroupRow(id, name, traits, clusterId, firstMembers, additions, replicas);
        } catch (IllegalArgumentException e) {
            throw new MalformedException("group", String.valueOf(e.getMessage()));
        }
    }
}
