package dev.coracle.internal.management.membership;

import static dev.coracle.internal.foundation.bytes.WireFormat.NOTHING;
import static dev.coracle.internal.foundation.bytes.WireFormat.fieldsOf;

import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.requests.rpc.RemoteMemberIdentity;
import dev.coracle.internal.requests.rpc.Rpc;
import dev.coracle.internal.requests.rpc.Rpc.Purpose;
import dev.coracle.internal.requests.rpc.Rpc.Role;

/**
 * A joining node's response to the leader's identification call.
 *
 * @param identity the node's identity
 * @param replaces the ID of the member that the node replaces, or 0 for none
 * @param votes whether the node will request promotion to voter; if not, it stays a learner
 */
public record JoiningNodeInfo(RemoteMemberIdentity identity, long replaces, boolean votes) {
    /** Identifies a joining node, which joins as a learner and then requests its own promotion. */
    public static final Rpc<VoidResult, JoiningNodeInfo> RPC = Rpc.of(
            15,
            Role.MEMBER,
            Purpose.OPERATION,
            NOTHING,
            fieldsOf(JoiningNodeInfo.class).exact("joiner"));
}
