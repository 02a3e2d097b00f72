package dev.coracle.internal.hosts.catalogue;

import dev.coracle.internal.foundation.base.GroupNames;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import org.jspecify.annotations.Nullable;

/**
 * Describes how a group restarts from a single replica after a restore or recovery. If the group already exists, it
 * keeps its group ID, and its other replicas are dropped.
 *
 * @param replaced the cluster ID of the existing group with this name, or 0 if there is none
 * @param memberId the replica's member ID. Its upper 32 bits are a sequence number, which must exceed the number of
 *     replicas ever added to the group so that the ID is unique.
 * @param replicas the number of replicas that the group should get, or 0 for one on every voting host
 */
public record GroupRestorePlan(
        String group, long replaced, long clusterId, long memberId, RestoreSourceReplica seed, int replicas) {
    public GroupRestorePlan {
        if (!GroupNames.isGroup(group)
                || replicas < 0
                || replicas > GroupCatalogueState.MAX_HOSTS
                || MemberIds.hostOf(memberId) == 0) {
            throw new IllegalArgumentException("founding: its group, host or number of replicas is invalid");
        }
    }

    public long host() {
        return MemberIds.hostOf(memberId);
    }

    int additions() {
        return (int) (memberId >>> Integer.SIZE);
    }

    /**
     * Returns whether this plan can still be applied, that is, whether the group has not changed in a conflicting way
     * since the plan was made. {@code group} is the group's metadata, or null if the group does not exist.
     */
    public boolean fits(@Nullable GroupMetadata group) {
        if (group == null) {
            return replaced == 0;
        }
        ReplicaMetadata survivor = group.replicaOn(host());
        return group.clusterId() == replaced
                && additions() > group.additions()
                && (seed.term() == 0 || (survivor != null && survivor.key() == seed.key()));
    }

    void write(ByteWriter out) {
        seed.write(out.text(group).int64(replaced).int64(clusterId).int64(memberId));
        out.int32(replicas);
    }

    static GroupRestorePlan read(ByteReader in) throws MalformedException {
        return new GroupRestorePlan(
                in.text("group"),
                in.int64("replaced"),
                in.int64("clusterId"),
                in.int64("memberId"),
                RestoreSourceReplica.read(in),
                in.int32("replicas"));
    }
}
