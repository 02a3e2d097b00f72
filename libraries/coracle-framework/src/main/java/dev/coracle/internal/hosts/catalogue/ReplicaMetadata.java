package dev.coracle.internal.hosts.catalogue;

import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;

/**
 * One replica that the cluster's catalogue of groups has placed on a host.
 *
 * @param memberId the replica's member ID. Its lower 32 bits are the host ID, and its upper 32 bits are a sequence
 *     number among the replicas that were added to the group after its creation.
 * @param key the number that identifies the replica's data in the host's shared log. Keys are never reused, but a
 *     replica from which a group is recovered keeps its key.
 * @param leaving whether the replica is to be removed from the group. The host keeps running the replica until it
 *     disappears from the catalogue.
 */
public record ReplicaMetadata(long memberId, long key, boolean leaving) {
    public long host() {
        return MemberIds.hostOf(memberId);
    }

    void write(ByteWriter out) {
        out.int64(memberId).int64(key).bool(leaving);
    }

    static ReplicaMetadata read(ByteReader in) throws MalformedException {
        return new ReplicaMetadata(in.int64("memberId"), in.int64("key"), in.bool("leaving"));
    }
}
