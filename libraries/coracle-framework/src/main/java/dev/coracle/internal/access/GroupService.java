package dev.coracle.internal.access;

import dev.coracle.CommandRefusedException;
import dev.coracle.GroupType;
import dev.coracle.Raft;
import dev.coracle.RaftHostBuilder;
import dev.coracle.StateMachine;
import dev.coracle.internal.foundation.world.World;
import org.jspecify.annotations.Nullable;

/**
 * A replica's state machine together with supporting logic that runs outside it; see {@link FrameworkAccess#serviceType}. For
 * example, the key-value store's service validates commands and proposes the expiry of leases. A new instance is
 * created each time the replica starts. For Coracle's own modules; applications do not need this interface.
 *
 * <p>A group with a service does not use the host's {@link RaftHostBuilder#callbackExecutor}. The futures of its
 * replica, and of the host's client for the group, complete on {@linkplain World.Threads#reserved separate threads}
 * that application callbacks cannot delay.
 *
 * @param <C> the type of the commands
 * @param <R> the type of the results
 * @param <S> the type of the state machine
 * @hidden
 */
public interface GroupService<C, R extends @Nullable Object, S extends StateMachine<C, R>> {
    /** Returns the replica's state machine, which is initially empty. Every call must return the same instance. */
    S machine();

    /**
     * Validates a command before it is appended to the log, and throws {@link CommandRefusedException} to reject it.
     * This check runs after the group type's {@link GroupType#commandCheck} and, like that check, must be stateless and
     * thread-safe.
     */
    default void check(C command) {}

    /**
     * Called once when the replica starts, possibly before its snapshot has been restored. This method must not block,
     * and an exception stops the replica. Any background work that it starts must end when {@link Raft#stopped}
     * completes.
     */
    default void start(Raft<C, R, S> replica) {}
}
