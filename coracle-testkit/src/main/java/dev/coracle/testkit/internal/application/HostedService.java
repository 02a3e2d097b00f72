package dev.coracle.testkit.internal.application;

import dev.coracle.GroupService;
import dev.coracle.Raft;
import dev.coracle.StateMachine;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A service that only records its starts. Hosts route the requests of a service differently from those of other groups. */
public final class HostedService<C, R extends @Nullable Object> implements GroupService<C, R, StateMachine<C, R>> {
    private final StateMachine<C, R> machine;
    private final List<Long> starts = new ArrayList<>();

    HostedService(StateMachine<C, R> machine) {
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

    /** Returns the id of the replica for each call of {@link #start}. */
    public List<Long> starts() {
        return starts;
    }
}
