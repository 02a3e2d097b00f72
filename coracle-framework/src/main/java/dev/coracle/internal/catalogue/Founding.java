package dev.coracle.internal.catalogue;

import dev.coracle.internal.bytes.ByteReader;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.bytes.ByteWriter;
import org.jspecify.annotations.Nullable;

/**
 * Begins a group anew with one replica. A group that exists keeps its id, and its other replicas are dropped.
 *
 * @param replaced the cluster id of the group that has the name; 0 if none has
 * @param memberId that of the replica. Its upper half must be above the group's additions
 * @param replicas how many the group is to get; 0 for one on every voter
 */
public record Founding(String group, long replaced, long clusterId, long memberId, Seed seed, int replicas) {
    public Founding {
        if (!GroupNames.isGroup(group)
                || replicas < 0
                || replicas > CatalogueState.MAX_HOSTS
                || ReplicaRow.hostOf(memberId) == 0) {
            throw new IllegalArgumentException("founding: its group, host or number of replicas is invalid");
        }
    }

    public long host() {
        return ReplicaRow.hostOf(memberId);
    }

    int additions() {
        return (int) (memberId >>> Integer.SIZE);
    }

    /** Whether the group is still as it was when this was planned. */
    public boolean fits(@Nullable GroupRow row) {
        if (row == null) {
            return replaced == 0;
        }
        ReplicaRow survivor = row.replicaOn(host());
        return row.clusterId() == replaced
                && additions() > row.additions()
                && (seed.term() == 0 || (survivor != null && survivor.key() == seed.key()));
    }

    void write(ByteWriter out) {
        seed.write(out.text(group).int64(replaced).int64(clusterId).int64(memberId));
        out.int32(replicas);
    }

    static Founding read(ByteReader in) throws MalformedException {
        return new Founding(
                in.text("group"),
                in.int64("replaced"),
                in.int64("clusterId"),
                in.int64("memberId"),
                Seed.read(in),
                in.int32("replicas"));
    }
}
