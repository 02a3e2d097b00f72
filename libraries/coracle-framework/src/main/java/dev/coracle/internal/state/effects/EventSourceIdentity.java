package dev.coracle.internal.state.effects;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;

/**
 * Identifies a group as the source of its effects (events and messages), so that receivers can tell sources apart.
 *
 * @param identity a random number that identifies the group. It is nonzero once the group has logged
 *     {@link EffectLogEntry.Begin}
 * @param group the name that the group had when the number was chosen; empty for a standalone {@code Raft}
 * @param active true if the group's commands can have effects, and false if the group only receives messages
 * @param publishingCluster the ID of the cluster that may publish the group's events and run its tasks; a restored
 *     cluster has a different ID
 */
public record EventSourceIdentity(long identity, String group, boolean active, long publishingCluster) {
    /**
     * A special value of {@link #publishingCluster} that is not the ID of any cluster. It marks a group that was
     * restored under another name. The group's effects are suspended until an operator enables them.
     */
    public static final long HELD_COPY = 0;

    static final EventSourceIdentity NONE = new EventSourceIdentity(0, "", false, 0);

    public boolean hasBegun() {
        return identity != 0;
    }

    /**
     * Returns whether the group has an ID as a source of events and messages, and received that ID under the given
     * name. This is initially false for a group that was restored under another name.
     */
    public boolean hasBegunAs(String name) {
        return hasBegun() && group.equals(name);
    }

    /**
     * Returns whether the group is suspended because it was restored under another name. Until an operator releases it,
     * such a copy publishes no events, sends no messages and fires no timers.
     */
    public boolean isHeldCopy() {
        return active && publishingCluster == HELD_COPY;
    }

    /**
     * Returns whether the given group was restored under another name, and is waiting for an operator to enable its
     * effects. The result is true even before the group has recorded their suspension in its log.
     */
    public boolean isUnreleasedCopy(String name, long cluster) {
        return isHeldCopy() || (active && !hasBegunAs(name) && publishingCluster != cluster);
    }

    /** Returns the identity after the given entry has been applied. */
    EventSourceIdentity after(EffectLogEntry.Begin begin) {
        return new EventSourceIdentity(
                hasBegunAs(begin.group()) ? identity : begin.identity(),
                begin.group(),
                active || begin.active(),
                active ? publishingCluster : begin.cluster());
    }

    /** Returns the identity after the given entry has been applied. */
    EventSourceIdentity after(EffectLogEntry.Release release) {
        return hasBegun() ? new EventSourceIdentity(identity, group, active, release.cluster()) : this;
    }

    void write(DataOutputStream out) throws IOException {
        out.writeLong(identity);
        out.writeUTF(group);
        out.writeBoolean(active);
        out.writeLong(publishingCluster);
    }

    static EventSourceIdentity read(DataInputStream in) throws IOException {
        return new EventSourceIdentity(in.readLong(), in.readUTF(), in.readBoolean(), in.readLong());
    }
}
