package dev.coracle;

import org.jspecify.annotations.Nullable;

/**
 * A library's part of one start of a replica, for {@link GroupType#ofService}. The store of locks is such a service: it checks
 * commands against its machine, and its leader proposes the expiry of leases. Applications rarely need one.
 *
 * <p>The futures of a service's replicas and of its host's client complete on {@linkplain World.Threads#reserved reserved}
 * threads, and never on the host's {@link RaftHostBuilder#callbackExecutor}.
 *
 * @param <C> the commands
 * @param <R> the results
 * @param <S> the state machine
 */
public interface GroupService<C, R extends @Nullable Object, S extends StateMachine<C, R>> {
    /** The replica's new, empty machine; the same at each call. */
    S machine();

    /** Refuses a command before it enters the log, after the type's {@link GroupType#commandCheck} and by the same rules. */
    default void check(C command) {}

    /**
     * Called once if the replica starts, perhaps before it has restored its snapshot. It must not block, and what it throws
     * stops the replica. Whatever it begins must end when {@link Raft#stopped} completes.
     */
    default void start(Raft<C, R, S> replica) {}
}
