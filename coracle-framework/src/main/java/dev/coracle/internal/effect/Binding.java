package dev.coracle.internal.effect;

/**
 * The group that a recipient's name stands for, so that no message reaches a successor of that name.
 *
 * @param cluster the sender's cluster id when it was bound. In a restored sender, the group's id means nothing
 * @param group the id of the recipient, or of its first shard
 */
public record Binding(long cluster, long group) {
    /** Of a recipient that is known by its name alone. */
    public static final Binding NONE = new Binding(0, 0);
}
