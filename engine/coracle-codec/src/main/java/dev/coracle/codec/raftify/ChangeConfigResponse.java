package dev.coracle.codec.raftify;

import dev.coracle.raft.Bytes;
import java.util.List;

/**
 * The response to a raftify (Rust) membership change, which {@link ChangeConfigArgs} requests.
 *
 * @param resultType the outcome. Check {@code error} first, because raftify reports success even for a failure
 * @param assignedIds the IDs of the changed members
 * @param peers the resulting members, encoded as raftify's {@code Peers} in Bincode. Always set this field when responding
 *     to raftify, which panics without it. In raftify's own response to a removal, it is empty
 * @param error the error message, or an empty string; invalid UTF-8 is replaced
 */
public record ChangeConfigResponse(
        ChangeConfigResultType resultType, List<Long> assignedIds, Bytes peers, String error) {
    /** Creates a response with an unmodifiable copy of the IDs. */
    public ChangeConfigResponse {
        assignedIds = List.copyOf(assignedIds);
    }
}
