/**
 * A durable Raft node. {@link dev.coracle.node.RaftNode} connects the Raft core to a log, snapshots, a transport and a
 * state machine. Time, disk, network, randomness and threads are provided by the caller, so the same code runs in
 * production and in simulation.
 */
@NullMarked
package dev.coracle.node;

import org.jspecify.annotations.NullMarked;
