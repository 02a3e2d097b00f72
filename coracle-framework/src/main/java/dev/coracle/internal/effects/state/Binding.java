package dev.coracle.internal.effects.state;

import dev.coracle.internal.bytes.ByteReader;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.bytes.ByteWriter;

/**
 * The group that a recipient's name stands for, so that no message reaches a successor of that name.
 *
 * @param cluster the id of the hosts' cluster. In another one, to which the sender is restored, the group's id means nothing
 * @param group the id of the recipient, or of its first shard
 * @param senderCluster the sender's own cluster id, which a restore or a recovery of it changes
 */
public record Binding(long cluster, long group, long senderCluster) {
    /** Of a recipient that is known by its name alone. */
    public static final Binding NONE = new Binding(0, 0, 0);

    ByteWriter write(ByteWriter out) {
        return out.int64(cluster).int64(group).int64(senderCluster);
    }

    static Binding read(ByteReader in) throws MalformedException {
        return new Binding(in.int64("cluster"), in.int64("group"), in.int64("senderCluster"));
    }
}
