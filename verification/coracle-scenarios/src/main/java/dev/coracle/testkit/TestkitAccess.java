package dev.coracle.testkit;

import dev.coracle.sim.SimDisk;
import dev.coracle.testkit.internal.cluster.SingleGroupCluster;
import dev.coracle.testkit.internal.run.SeededSimulationRun;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Opens the testkit's package-private members to the scenarios, so that the published jar need not offer them. This
 * works because the scenarios run on the class path.
 */
@NullMarked
public final class TestkitAccess {
    private TestkitAccess() {}

    /** Returns a simulation of the given runs, with all kinds of faults enabled. */
    public static Simulation<?, ?, ?> simulation(SeededSimulationRun.Factory runs) {
        return new Simulation<>(runs);
    }

    /** Runs one seed, and passes to {@code calls} the names of the API methods that were called during faults. */
    public static SeedReport run(Simulation<?, ?, ?> simulation, long seed, Consumer<Set<String>> calls) {
        return simulation.run(seed, calls);
    }

    /** Returns the cluster behind a public view. */
    public static <C, R extends @Nullable Object> SingleGroupCluster<C, R> internals(SimulatedCluster<C, R> cluster) {
        return cluster.internals();
    }

    /** Returns the environment in which the hosts' processes run. */
    public static SimulationEnvironment processes(SimulatedHosts hosts) {
        return hosts.processes();
    }

    /** Returns the disk of a host. */
    public static SimDisk disk(SimulatedHosts hosts, int host) {
        return hosts.disk(host);
    }
}
