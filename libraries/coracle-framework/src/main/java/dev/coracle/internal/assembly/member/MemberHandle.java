package dev.coracle.internal.assembly.member;

import dev.coracle.RaftException;
import dev.coracle.StateMachine;
import dev.coracle.StopReason;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Supplies the components behind a {@code Raft}, whose member may not be running yet. Thread-safe. */
public interface MemberHandle<C, R extends @Nullable Object, S extends StateMachine<C, R>> {
    /** The reason why a hosted replica refuses a membership change. */
    String MEMBERS_FOLLOW_HOSTS =
            "the members of a hosted group follow its hosts: let a host join, leave or be removed instead";

    /** Returns the member's components, or null until it has started. */
    @Nullable
    RaftMemberComponents<C, R, S> engine();

    /** Returns the components that provide the process's services until the member has started. */
    RaftMemberComponents<?, ?, ?> root();

    /** Returns whether the member is a replica on a host, which then manages the group's membership. */
    boolean isHosted();

    /** Returns a future that completes when the member has stopped. */
    CompletableFuture<StopReason> stopped();

    /** Returns the exception for a request that is made while {@link #engine} is null. */
    RaftException notRunning();

    /** The handle of a member that has started. */
    record Started<C, R extends @Nullable Object, S extends StateMachine<C, R>>(
            RaftMemberComponents<C, R, S> engine, boolean isHosted) implements MemberHandle<C, R, S> {
        @Override
        public RaftMemberComponents<?, ?, ?> root() {
            return engine;
        }

        @Override
        public CompletableFuture<StopReason> stopped() {
            return engine.stopped();
        }

        @Override
        public RaftException notRunning() {
            throw new IllegalStateException("the member has started");
        }
    }
}
