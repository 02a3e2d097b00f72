package dev.coracle.internal.effects.state;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;

/**
 * Identifies a group to the receivers of its effects.
 *
 * @param identity a random number, which is never 0 once the group has logged {@link EffectLogEntry.Begin}
 * @param group the name under which the group got that identity; empty for a standalone {@code Raft}
 * @param active whether the group's commands have effects; otherwise the group only receives messages
 * @param publishingCluster the ID of the cluster that may publish the group's events; a restored cluster has a
 *     different ID
 */
public record EffectSourceIdentity(long identity, String group, boolean active, long publishingCluster) {
    /**
     * The {@link #publishingCluster} of a group that was restored under another name, until an operator allows it to
     * carry out its effects. No cluster has this ID.
     */
    public static final long HELD_COPY = 0;

    static final EffectSourceIdentity NONE = new EffectSourceIdentity(0, "", false, 0);

    public boolean hasBegun() {
        return identity != 0;
    }

    /**
     * Returns whether the group has an identity under the given name. A copy that was restored under another name has
     * none at first.
     */
    public boolean hasBegunAs(String name) {
        return hasBegun() && group.equals(name);
    }

    /**
     * Returns whether the group is a copy that was restored under another name, and that an operator has not released
     * yet. Such a copy publishes no events, sends no messages and fires no timers.
     */
    public boolean isHeldCopy() {
        return active && publishingCluster == HELD_COPY;
    }

    /**
     * Returns whether the group with the given name and cluster ID is a copy that was restored under another name, and
     * that an operator has not released yet. This includes a copy that has not yet logged that its effects are
     * suspended.
     */
    public boolean isUnreleasedCopy(String name, long cluster) {
        return isHeldCopy() || (active && !hasBegunAs(name) && publishingCluster != cluster);
    }

    void write(DataOutputStream out) throws IOException {
        out.writeLong(identity);
        out.writeUTF(group);
        out.writeBoolean(active);
        out.writeLong(publishingCluster);
    }

    static EffectSourceIdentity read(DataInputStream in) throws IOException {
        return new EffectSourceIdentity(in.readLong(), in.readUTF(), in.readBoolean(), in.readLong());
    }
}
