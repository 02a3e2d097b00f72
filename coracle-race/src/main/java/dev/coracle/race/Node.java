package dev.coracle.race;

/**
 * One durable node of a cluster. An implementation has a public constructor that takes a {@link Place} and starts the node;
 * it may wait for the other nodes. No node is ever closed: its process ends.
 */
public interface Node extends Target {
    /** How many nodes every cluster has. */
    int COUNT = 3;

    /** Tells whether this node is the leader. */
    boolean isLeading();
}
