package dev.coracle.internal.membership;

import dev.coracle.internal.bytes.ByteReader;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.bytes.ByteWriter;
import dev.coracle.internal.rpc.Identity;

/**
 * What a node that joins says of itself when the leader calls it.
 *
 * @param identity which node it is
 * @param replaces the id of the member whose place it takes, 0 for none
 * @param votes whether it will ask for its vote; if not, it stays a learner
 */
public record Joiner(Identity identity, long replaces, boolean votes) {
    public byte[] encode() {
        return identity.write(new ByteWriter()).int64(replaces).bool(votes).toByteArray();
    }

    static Joiner read(ByteReader in) throws MalformedException {
        Joiner joiner = new Joiner(Identity.readFrom(in), in.int64("replaces"), in.bool("votes"));
        in.end("joiner");
        return joiner;
    }
}
