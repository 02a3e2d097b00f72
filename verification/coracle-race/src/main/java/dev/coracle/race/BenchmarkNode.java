package dev.coracle.race;

/**
 * One durable node of a system under test. An implementation must have a public constructor that takes a
 * {@link BenchmarkNodeConfig} and starts the node. The constructor may block until the other nodes are running. Nodes
 * are never closed; their process is killed instead.
 */
public interface BenchmarkNode extends BenchmarkTarget {
    /** How many nodes every cluster has. */
    int COUNT = 3;

    /** Tells whether this node is the leader. */
    boolean isLeading();
}
