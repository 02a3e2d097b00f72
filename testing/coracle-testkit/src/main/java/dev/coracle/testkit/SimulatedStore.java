package dev.coracle.testkit;

import dev.coracle.store.Store;
import dev.coracle.testkit.internal.cluster.StoreCluster;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.time.Duration;

/**
 * A {@link Store} whose members run in a {@link SimulatedCluster}. Simulated time passes while the test is blocked in a
 * call to the store. Requests time out after one simulated second.
 *
 * <p>Use an instance from one thread at a time. If two threads use it concurrently, both get an
 * {@link IllegalStateException}.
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
    private final SimulationEnvironment processes;
    private final StoreCluster stores;
    private final SimulatedCluster<?, ?> cluster;

    /**
     * Creates a simulated store with {@code count} members, and starts them on the hosts numbered 0 to {@code count} -
     * 1.
     *
     * @param leaseTtl how long a process's locks remain held after it crashes; see {@link Store.Builder#leaseTtl}
     * @throws IllegalArgumentException if the count is not from 1 to 9, or the TTL is out of range
     */
    public SimulatedStore(long seed, int count, Duration leaseTtl) {
        processes = new SimulationEnvironment(seed);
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

    /**
     * Returns the simulated cluster in which the store runs. Use it to inject faults, restart members and let simulated
     * time pass.
     */
    public SimulatedCluster<?, ?> cluster() {
        return cluster;
    }

    /**
     * Returns the {@code Store} that is embedded in the member on a host. If that member is still starting, simulated
     * time passes until the member has started.
     *
     * @throws IllegalStateException if no member runs on the host
     */
    public Store member(int host) {
        return stores.member(host);
    }

    /**
     * Starts a client process on a new host, and returns that client's {@code Store}. The client knows the addresses of
     * all members.
     */
    public Store connect() {
        return stores.connect(processes.bootClient());
    }

    /** Kills all simulated processes. */
    @Override
    public void close() {
        cluster.close();
    }
}
