package dev.coracle.internal.effect;

/**
 * The group that a recipient's name stands for, so that no message reaches a successor of that name.
 *
 * @param cluster the id of the hosts' cluster. In another one, to which the sender is restored, the group's id means nothing
 * @param group the id of the recipient, or of its first shard
 */
public record Binding(long cluster, long group) {
    /** Of a recipient that is known by its name alone. */
    public static final Binding NONE = new Binding(0, 0);
}
