/**
 * Replicated state machines with the Raft consensus algorithm. Implement {@link dev.coracle.StateMachine}, start a
 * {@link dev.coracle.Raft} member in each process, and then propose commands or read the state through any member.
 * Coracle handles membership, address discovery, forwarding to the leader, snapshots and restarts.
 */
@NullMarked
package dev.coracle;

import org.jspecify.annotations.NullMarked;
