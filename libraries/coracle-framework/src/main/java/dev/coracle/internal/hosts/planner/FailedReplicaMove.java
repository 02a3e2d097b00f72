package dev.coracle.internal.hosts.planner;

import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;

/**
 * A replica move that failed and was undone.
 *
 * @param recent whether the failure is so recent that the move must not be retried yet. An older failure only makes the
 *     planner prefer other hosts.
 */
public record FailedReplicaMove(long group, long host, String reason, boolean recent) {
    String describe() {
        return "a recent move to " + MemberIds.hostNameOf(host) + " has failed, and will be retried later: " + reason;
    }

    void write(ByteWriter out) {
        out.int64(group).int64(host).text(reason).bool(recent);
    }

    static FailedReplicaMove read(ByteReader in) throws MalformedException {
        return new FailedReplicaMove(in.int64("group"), in.int64("host"), in.text("reason"), in.bool("recent"));
    }
}
