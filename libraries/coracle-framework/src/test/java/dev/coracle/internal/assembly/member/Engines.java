package dev.coracle.internal.assembly.member;

import dev.coracle.Internals;
import dev.coracle.Raft;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.requests.local.MemberLifecycle;

/** Shows tests in other packages the resources of a member. */
public final class Engines {
    private Engines() {}

    public static World.Worker worker(Raft<?, ?, ?> raft) {
        return Internals.engine(raft).resources().worker;
    }

    public static MemberLifecycle lifecycle(Raft<?, ?, ?> raft) {
        return Internals.engine(raft).resources().lifecycle;
    }
}
