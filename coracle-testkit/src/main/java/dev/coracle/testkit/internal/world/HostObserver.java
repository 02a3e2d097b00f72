package dev.coracle.testkit.internal.world;

import dev.coracle.StateMachine;
import dev.coracle.World;
import dev.coracle.node.RaftNode;
import org.jspecify.annotations.Nullable;

/** Learns of the replicas that a host starts. */
public interface HostObserver {
    /** Called with a replica's new state machine. Returns what the replica is to apply its commands to. */
    default <C, R extends @Nullable Object> StateMachine<C, R> onMachine(
            World.Replica replica, StateMachine<C, R> machine) {
        return machine;
    }

    /** Called when a node begins to run. The first is that of the root group. */
    default void onNode(String group, RaftNode node) {}
}
