package dev.coracle.testkit;

import dev.coracle.Raft;
import dev.coracle.RaftBuilder;
import dev.coracle.StateMachine;
import dev.coracle.World;
import dev.coracle.store.Store;
import dev.coracle.store.internal.facade.DefaultStore;
import dev.coracle.store.internal.member.StoreMachine;
import dev.coracle.store.internal.member.StoreMember;
import dev.coracle.store.internal.model.Reply;
import dev.coracle.store.internal.model.Request;
import dev.coracle.store.internal.wire.Wire;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.UnaryOperator;

/**
 * A {@link Store} whose members run in a {@link SimulatedCluster}. Used by one thread: while that blocks in a call of a store,
 * simulated time passes. Requests time out after a second.
 *
 * <pre>{@code
 * try (SimulatedStore world = new SimulatedStore(seed, 3, Duration.ofSeconds(10))) {
 *     Hold hold = world.member(0).lock("billing").acquire();
 *     world.cluster().isolate(0);
 *     Hold next = world.connect().lock("billing").acquire();
 *     assertFalse(hold.isValid());
 * }
 * }</pre>
 */
public final class SimulatedStore implements AutoCloseable {
    private final SimulatedCluster<Request, Reply> cluster;
    private final Store.Builder stores;
    private final Duration leaseTtl;

    /** The store of the last member that has started on each host. */
    private final Map<Integer, Store> members = new HashMap<>();

    private BiConsumer<SimProcess, Store> afterStart = (process, store) -> {};

    /**
     * Starts members on the hosts 0 to {@code count} - 1.
     *
     * @param leaseTtl see {@link Store.Builder#leaseTtl}
     * @throws IllegalArgumentException if the count is not from 1 to 9, or the TTL is out of range
     */
    public SimulatedStore(long seed, int count, Duration leaseTtl) {
        this(seed, leaseTtl, builder -> builder);
        if (count < 1 || count > 9) {
            throw new IllegalArgumentException("count: " + count + " must be from 1 to 9");
        }
        while (cluster.hosts() < count) {
            cluster.addHost();
        }
        for (int host = 0; host < count; host++) {
            cluster.startFirst(host, count);
        }
    }

    /** A world without hosts. */
    SimulatedStore(
            long seed,
            Duration leaseTtl,
            UnaryOperator<RaftBuilder<Request, Reply, ? extends StateMachine<Request, Reply>>> settings) {
        this.leaseTtl = leaseTtl;
        stores = Store.builder().leaseTtl(leaseTtl).requestTimeout(SimulatedCluster.REQUEST_TIMEOUT);
        cluster = new SimulatedCluster<>(
                seed, Wire.REQUESTS, Wire.REPLIES, host -> new StoreMachine(host.clock()), settings);
        cluster.setBuilders((host, machine) -> {
            var builder = Raft.builder(machine, Wire.REQUESTS, Wire.REPLIES);
            ((StoreMachine) machine).configure(builder);
            return builder;
        });
        cluster.setAfterStart(this::open);
    }

    private void open(int host) {
        SimProcess process = cluster.process(host);
        World world = process.world();
        StoreMachine machine =
                (StoreMachine) Objects.requireNonNull(cluster.machine(host)).machine();
        StoreMember member = new StoreMember(Objects.requireNonNull(cluster.raft(host)), machine, world);
        Store store = new DefaultStore(member, world, leaseTtl, SimulatedCluster.REQUEST_TIMEOUT);
        members.put(host, store);
        afterStart.accept(process, store);
    }

    /** Sets who hears of the store of each member that starts. */
    void setAfterStart(BiConsumer<SimProcess, Store> listener) {
        afterStart = listener;
    }

    /** The members' hosts, for faults, restarts and the passing of time. */
    public SimulatedCluster<?, ?> cluster() {
        return cluster;
    }

    /**
     * The store of the member on a host. Time passes while that member is starting.
     *
     * @throws IllegalStateException if no member runs there
     */
    public Store member(int host) {
        cluster.runUntil(() -> !cluster.isStarting(host), Simulation.CALM);
        if (cluster.member(host) == null) {
            throw new IllegalStateException("host: no member runs on " + host + cluster);
        }
        return Objects.requireNonNull(members.get(host));
    }

    /** Connects a new process, on a machine without a member, to the addresses of all hosts. */
    public Store connect() {
        return connect(cluster.bootClient());
    }

    Store connect(SimProcess process) {
        return stores.world(process.world()).connect(client -> client.addresses(cluster.addresses()));
    }

    /** Ends every process where it is. */
    @Override
    public void close() {
        cluster.close();
    }
}
