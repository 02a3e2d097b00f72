package dev.coracle.internal.effects.state;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;

/**
 * Who a group is to the receivers of its effects.
 *
 * @param identity random, and never 0 once the group has {@linkplain EffectEntry.Begin begun}
 * @param group the name under which it has got that identity; empty for a single {@code Raft}
 * @param active whether its commands have effects. Otherwise it only takes messages
 * @param publishingCluster the cluster that may publish its events. A restored cluster has another id
 */
public record Origin(long identity, String group, boolean active, long publishingCluster) {
    /** The {@link #publishingCluster} of a copy under another name until its release. No cluster has this id. */
    public static final long HELD_COPY = 0;

    static final Origin NONE = new Origin(0, "", false, 0);

    public boolean hasBegun() {
        return identity != 0;
    }

    /** False in a copy that was restored under another name, until that has its own identity. */
    public boolean hasBegunAs(String name) {
        return hasBegun() && group.equals(name);
    }

    /** Whether the timers and messages wait for a release too. */
    public boolean isHeldCopy() {
        return active && publishingCluster == HELD_COPY;
    }

    /** Whether a group with this name and cluster id is held as a copy, or is about to be. */
    public boolean isUnreleasedCopy(String name, long cluster) {
        return isHeldCopy() || (active && !hasBegunAs(name) && publishingCluster != cluster);
    }

    void write(DataOutputStream out) throws IOException {
        out.writeLong(identity);
        out.writeUTF(group);
        out.writeBoolean(active);
        out.writeLong(publishingCluster);
    }

    static Origin read(DataInputStream in) throws IOException {
        return new Origin(in.readLong(), in.readUTF(), in.readBoolean(), in.readLong());
    }
}
