package dev.coracle.testkit;

import dev.coracle.testkit.internal.world.Processes;

/** Opens the faults of {@link SimulatedHosts} that are no API. */
public final class HostFaults {
    private HostFaults() {}

    public static Processes of(SimulatedHosts hosts) {
        return hosts.processes();
    }
}
