package dev.coracle.internal.management.membership;

import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.requests.rpc.RemoteMemberIdentity;

/**
 * A joining node's response to the leader's identification call.
 *
 * @param identity the node's identity
 * @param replaces the ID of the member that the node replaces, or 0 for none
 * @param votes whether the node will request promotion to voter; if not, it stays a learner
 */
public record JoiningNodeInfo(RemoteMemberIdentity identity, long replaces, boolean votes) {
    public byte[] encode() {
        return identity.write(new ByteWriter()).int64(replaces).bool(votes).toByteArray();
    }

    static JoiningNodeInfo read(ByteReader in) throws MalformedException {
        JoiningNodeInfo joiner =
                new JoiningNodeInfo(RemoteMemberIdentity.readFrom(in), in.int64("replaces"), in.bool("votes"));
        in.end("joiner");
        return joiner;
    }
}
