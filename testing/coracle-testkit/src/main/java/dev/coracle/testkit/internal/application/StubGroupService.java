package dev.coracle.testkit.internal.application;

import dev.coracle.Raft;
import dev.coracle.StateMachine;
import dev.coracle.internal.access.GroupService;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A {@code GroupService} that does nothing except record when it is started. It exists because hosts route requests
 * differently for groups that have a service, and the simulation must cover that routing too.
 */
public final class StubGroupService<C, R extends @Nullable Object> implements GroupService<C, R, StateMachine<C, R>> {
    private final StateMachine<C, R> machine;
    private final List<Long> starts = new ArrayList<>();

    StubGroupService(StateMachine<C, R> machine) {
        this.machine = machine;
    }

    @Override
    public StateMachine<C, R> machine() {
        return machine;
    }

    @Override
    public void start(Raft<C, R, StateMachine<C, R>> replica) {
        starts.add(replica.id());
    }

    /** Returns the member IDs of the replicas that were passed to {@link #start}, in the order of the calls. */
    public List<Long> starts() {
        return starts;
    }
}
