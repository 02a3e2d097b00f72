package dev.coracle.internal.catalogue;

import dev.coracle.internal.bytes.ByteReader;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.bytes.ByteWriter;

/**
 * The decisions about a group that runs on some of the hosts.
 *
 * @param replicas how many the application wants
 * @param minVoters a voter leaves only while so many others vote. Less than {@code replicas} if there are too few hosts
 * @param leader the host that should lead
 * @param target the host that the move in progress adds; 0 if there is none
 */
public record Assignment(int replicas, int minVoters, long leader, long target) {
    public Assignment {
        if (minVoters < 1 || minVoters > replicas || replicas > CatalogueState.MAX_HOSTS) {
            throw new IllegalArgumentException("replicas: " + replicas + " and minVoters: " + minVoters
                    + " must be 1 to " + CatalogueState.MAX_HOSTS + ", and the second at most the first");
        }
    }

    Assignment withoutTarget() {
        return new Assignment(replicas, minVoters, leader, 0);
    }

    void write(ByteWriter out) {
        out.int32(replicas).int32(minVoters).int64(leader).int64(target);
    }

    static Assignment read(ByteReader in) throws MalformedException {
        return new Assignment(in.int32("replicas"), in.int32("minVoters"), in.int64("leader"), in.int64("target"));
    }
}
