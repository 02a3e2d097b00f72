/**
 * A deterministic simulation for Raft nodes, covering time, network, disks, randomness and scheduling. A single thread
 * runs whole clusters, and the same seed produces the same run.
 */
@NullMarked
package dev.coracle.sim;

import org.jspecify.annotations.NullMarked;
