package dev.coracle.internal.effects.state;

import dev.coracle.internal.bytes.ByteReader;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.bytes.ByteWriter;

/**
 * Binds a recipient's name to one particular group, so that no message reaches a later group of the same name.
 *
 * @param cluster the ID of the cluster of hosts; the group ID is meaningless if the sender is restored into another
 *     cluster
 * @param group the ID of the recipient, or of its first shard
 * @param senderCluster the sender's own cluster ID, which changes when the sender is restored or recovered
 */
public record RecipientNameBinding(long cluster, long group, long senderCluster) {
    /** The binding of a recipient whose name has not been tied to a particular group. */
    public static final RecipientNameBinding NONE = new RecipientNameBinding(0, 0, 0);

    ByteWriter write(ByteWriter out) {
        return out.int64(cluster).int64(group).int64(senderCluster);
    }

    static RecipientNameBinding read(ByteReader in) throws MalformedException {
        return new RecipientNameBinding(in.int64("cluster"), in.int64("group"), in.int64("senderCluster"));
    }
}
