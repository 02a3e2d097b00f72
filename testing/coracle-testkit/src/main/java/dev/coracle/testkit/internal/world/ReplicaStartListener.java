package dev.coracle.testkit.internal.world;

import dev.coracle.StateMachine;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.node.RaftNode;
import org.jspecify.annotations.Nullable;

/** A listener that is notified of the replicas that a host starts. */
public interface ReplicaStartListener {
    /**
     * Called with a replica's new state machine. Returns the state machine that the replica should use, which may be a
     * wrapper.
     */
    default <C, R extends @Nullable Object> StateMachine<C, R> onMachine(
            World.Replica replica, StateMachine<C, R> machine) {
        return machine;
    }

    /** Called when a Raft node starts. The first node of a host belongs to the root group. */
    default void onNode(String group, RaftNode node) {}
}
