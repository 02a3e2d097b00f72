package dev.coracle.internal.requests.rpc;

import dev.coracle.internal.foundation.bytes.WireFormat;

/**
 * A query with a follower's ID, and a term that the follower was still in after the query began. It lets the leader of
 * that term count the follower toward the quorum that confirms this one query.
 */
public record FollowerQuery(long follower, long term, byte[] query) {
    public static final WireFormat<FollowerQuery> FORMAT = new WireFormat<>(
            (sent, out) -> out.int64(sent.follower).int64(sent.term).rest(sent.query),
            in -> new FollowerQuery(in.int64("follower"), in.int64("term"), in.rest()));
}
