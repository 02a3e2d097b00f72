package dev.coracle.testkit;

import dev.coracle.testkit.internal.world.SimulationEnvironment;

/** Opens the faults of {@link SimulatedHosts} that are no API. */
public final class HostFaults {
    private HostFaults() {}

    public static SimulationEnvironment of(SimulatedHosts hosts) {
        return hosts.processes();
    }
}
