package dev.coracle.store.internal.member;

import dev.coracle.ClusterKind;
import dev.coracle.GroupType;
import dev.coracle.Raft;
import dev.coracle.internal.access.FrameworkAccess;
import dev.coracle.internal.access.GroupService;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.store.internal.client.StoreCallTrace;
import dev.coracle.store.internal.model.Request;
import dev.coracle.store.internal.model.StoreResponse;
import dev.coracle.store.internal.wire.Wire;
import org.jspecify.annotations.Nullable;

/**
 * Runs the store as a group on a host. Each start of a replica gets a new state machine and {@link RunningStoreMember}, which
 * stops with the replica.
 */
public final class HostedStoreService implements GroupService<Request, StoreResponse, StoreStateMachine> {
    /**
     * The name of the store's group and of its type. Clients find the group by this name, which is also the kind of
     * application that a store's cluster reports.
     */
    public static final String GROUP = "store";

    public static final GroupType<Request, StoreResponse, StoreStateMachine> TYPE = FrameworkAccess.get()
            .serviceType(GROUP, HostedStoreService::new, Wire.REQUESTS, Wire.REPLIES)
            .kind(ClusterKind.STORE)
            .requestObserver(StoreCallTrace.REQUESTS)
            .maxEntryBytes(Wire.MAX_ENTRY_BYTES);

    private final World world;
    private final StoreStateMachine machine;
    private volatile @Nullable RunningStoreMember member;

    private HostedStoreService(World world) {
        this.world = RunningStoreMember.reserved(world);
        machine = new StoreStateMachine(world.clock());
    }

    @Override
    public StoreStateMachine machine() {
        return machine;
    }

    @Override
    public void check(Request request) {
        machine.check(request);
    }

    @Override
    public void start(Raft<Request, StoreResponse, StoreStateMachine> replica) {
        member = new RunningStoreMember(replica, machine, world, true);
    }

    /** Returns the running store member, or null until the replica has started. */
    @Nullable
    RunningStoreMember member() {
        return member;
    }
}
