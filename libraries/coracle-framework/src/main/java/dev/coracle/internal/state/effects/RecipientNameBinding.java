package dev.coracle.internal.state.effects;

import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;

/**
 * Ties the name of a message recipient to one particular Raft group. If that group is deleted and another is created
 * with the same name, the new group does not receive the old group's messages.
 *
 * @param cluster the ID of the cluster of hosts in which {@code group} is valid; it matters if the sender is restored
 *     into another cluster
 * @param group the ID of the recipient, or of its first shard
 * @param senderCluster the sender's own cluster ID, which changes when the sender is restored or recovered
 */
public record RecipientNameBinding(long cluster, long group, long senderCluster) {
    /** The placeholder for a message recipient whose name has not been resolved to a particular group. */
    public static final RecipientNameBinding NONE = new RecipientNameBinding(0, 0, 0);

    ByteWriter write(ByteWriter out) {
        return out.int64(cluster).int64(group).int64(senderCluster);
    }

    static RecipientNameBinding read(ByteReader in) throws MalformedException {
        return new RecipientNameBinding(in.int64("cluster"), in.int64("group"), in.int64("senderCluster"));
    }
}
