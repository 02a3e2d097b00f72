package dev.coracle.internal.requests.rpc;

import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;

/**
 * A follower's ID, and a term that the follower was still in after a query began. It lets the leader of that term count
 * the follower toward the quorum that confirms this one query.
 */
public record FollowerTerm(long follower, long term) {
    public static FollowerTerm read(ByteReader in) throws MalformedException {
        return new FollowerTerm(in.int64("follower"), in.int64("term"));
    }

    public void write(ByteWriter out) {
        out.int64(follower).int64(term);
    }
}
