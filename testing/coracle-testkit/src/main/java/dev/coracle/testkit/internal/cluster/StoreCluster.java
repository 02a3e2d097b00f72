package dev.coracle.testkit.internal.cluster;

import dev.coracle.Heap;
import dev.coracle.Raft;
import dev.coracle.RaftBuilder;
import dev.coracle.StateMachine;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.store.Store;
import dev.coracle.store.internal.access.StoreAccess;
import dev.coracle.store.internal.facade.DefaultStore;
import dev.coracle.store.internal.member.RunningStoreMember;
import dev.coracle.store.internal.member.StoreStateMachine;
import dev.coracle.store.internal.model.Request;
import dev.coracle.store.internal.model.StoreResponse;
import dev.coracle.store.internal.wire.Wire;
import dev.coracle.testkit.internal.base.SimulationTimeouts;
import dev.coracle.testkit.internal.world.SimProcess;
import dev.coracle.testkit.internal.world.SimulatedMachine;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/** A {@link SingleGroupCluster} whose members run a {@link Store}. */
public final class StoreCluster {
    private final SingleGroupCluster<Request, StoreResponse> cluster;
    private final SimulationEnvironment processes;
    private final Store.Builder stores;
    private final Duration leaseTtl;

    /** For each host, the {@link Store} object of the member that last started there. */
    private final Map<Integer, Store> members = new HashMap<>();

    private BiConsumer<SimProcess, Store> afterStart = (process, store) -> {};
    private Function<SimulatedMachine, Heap> heaps = host -> Heap.UNKNOWN;

    /** Creates a cluster in which no member runs yet. */
    public StoreCluster(
            SimulationEnvironment processes,
            Duration leaseTtl,
            UnaryOperator<RaftBuilder<Request, StoreResponse, ? extends StateMachine<Request, StoreResponse>>>
                    settings) {
        this.processes = processes;
        this.leaseTtl = leaseTtl;
        stores = Store.builder().leaseTtl(leaseTtl).requestTimeout(SimulationTimeouts.REQUEST_TIMEOUT);
        cluster = new SingleGroupCluster<>(
                processes, Wire.REQUESTS, Wire.REPLIES, host -> new StoreStateMachine(host.clock()), settings);
        cluster.setBuilders((host, machine) -> {
            Objects.requireNonNull(host.process()).setHeap(heaps.apply(host));
            var builder = Raft.builder(machine, Wire.REQUESTS, Wire.REPLIES);
            ((StoreStateMachine) machine).configure(builder);
            return builder;
        });
        cluster.setAfterStart(this::open);
    }

    private void open(int host) {
        SimProcess process = processes.process(host);
        World world = process.world();
        RunningStoreMember member =
                new RunningStoreMember(Objects.requireNonNull(cluster.member(host)), machine(host), world);
        Store store = new DefaultStore(member, world, leaseTtl, SimulationTimeouts.REQUEST_TIMEOUT);
        members.put(host, store);
        afterStart.accept(process, store);
    }

    /**
     * Sets a callback that runs each time a member has started. The callback receives that member's process and
     * {@code Store}.
     */
    public void setAfterStart(BiConsumer<SimProcess, Store> listener) {
        afterStart = listener;
    }

    /**
     * Sets the function that chooses, at each start of a member, the heap size and layout that the member sees. By
     * default, members do not know the size of their heaps.
     */
    public void setHeaps(Function<SimulatedMachine, Heap> chooser) {
        heaps = chooser;
    }

    /** Returns the state machine of the member that started most recently on {@code host}. */
    public StoreStateMachine machine(int host) {
        return (StoreStateMachine) Objects.requireNonNull(cluster.machine(host)).machine();
    }

    public SingleGroupCluster<?, ?> cluster() {
        return cluster;
    }

    /**
     * Returns the {@code Store} of the member on {@code host}. If that member is still starting, this method first runs
     * the simulation until the member has started.
     */
    public Store member(int host) {
        processes.runUntil(() -> !cluster.isStarting(host), SimulationTimeouts.RECOVERY_LIMIT);
        if (cluster.member(host) == null) {
            throw new IllegalStateException("host: no member runs on " + host + cluster);
        }
        return Objects.requireNonNull(members.get(host));
    }

    /**
     * Opens an additional {@link Store} object on top of the member that runs on {@code host}. The new object has its
     * own lease. Do not close the returned store, because that would also close the member.
     */
    public Store openBeside(int host, Duration ttl, Duration requestTimeout) {
        return new DefaultStore(
                ((DefaultStore) member(host)).cluster(), processes.process(host).world(), ttl, requestTimeout);
    }

    public Store connect(SimProcess process) {
        return StoreAccess.inWorld(stores, process.world()).connect(client -> client.addresses(processes.addresses()));
    }
}
