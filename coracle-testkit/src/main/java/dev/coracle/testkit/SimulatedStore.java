package dev.coracle.testkit;

import dev.coracle.store.Store;
import dev.coracle.testkit.internal.cluster.StoreCluster;
import dev.coracle.testkit.internal.world.Processes;
import java.time.Duration;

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
    private final Processes processes;
    private final StoreCluster stores;
    private final SimulatedCluster<?, ?> cluster;

    /**
     * Starts members on the hosts 0 to {@code count} - 1.
     *
     * @param leaseTtl see {@link Store.Builder#leaseTtl}
     * @throws IllegalArgumentException if the count is not from 1 to 9, or the TTL is out of range
     */
    public SimulatedStore(long seed, int count, Duration leaseTtl) {
        processes = new Processes(seed);
        stores = new StoreCluster(processes, leaseTtl, builder -> builder);
        cluster = new SimulatedCluster<>(stores.cluster());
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
        return stores.member(host);
    }

    /** Connects a new process, on a machine without a member, to the addresses of all hosts. */
    public Store connect() {
        return stores.connect(processes.bootClient());
    }

    /** Ends every process where it is. */
    @Override
    public void close() {
        cluster.close();
    }
}
