package dev.coracle.internal.hosts.catalogue;

import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;

/**
 * The placement decisions for a group that runs on only some of the hosts.
 *
 * @param replicas the number of replicas that the application wants
 * @param minVoters the minimum number of voters that must remain when a voter is removed. It is less than
 *     {@code replicas} if there are too few hosts.
 * @param leader the ID of the host that should lead the group
 * @param target the ID of the host to which a replica is being moved, or 0 if no move is in progress
 */
public record ReplicaAssignment(int replicas, int minVoters, long leader, long target) {
    public ReplicaAssignment {
        if (minVoters < 1 || minVoters > replicas || replicas > GroupCatalogueState.MAX_HOSTS) {
            throw new IllegalArgumentException("replicas: " + replicas + " and minVoters: " + minVoters
                    + " must be 1 to " + GroupCatalogueState.MAX_HOSTS + ", and the second at most the first");
        }
    }

    ReplicaAssignment withoutTarget() {
        return new ReplicaAssignment(replicas, minVoters, leader, 0);
    }

    void write(ByteWriter out) {
        out.int32(replicas).int32(minVoters).int64(leader).int64(target);
    }

    static ReplicaAssignment read(ByteReader in) throws MalformedException {
        return new ReplicaAssignment(
                in.int32("replicas"), in.int32("minVoters"), in.int64("leader"), in.int64("target"));
    }
}
