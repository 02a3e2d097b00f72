package dev.coracle.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.PlacementStatus;
import dev.coracle.testkit.SeedReport;
import dev.coracle.testkit.SimulatedHosts;
import dev.coracle.testkit.Simulation;
import dev.coracle.testkit.TestkitAccess;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Some worlds whose replicas move. {@code ./coracle simulate --placement} runs any others. */
class PlacementSimulationTest {
    /** The calls of hosts and their clients that only this simulation makes. */
    static final Set<String> CALLS = Set.of(
            "HostClient.cancelMove/1",
            "HostClient.create/2",
            "HostClient.delete/1",
            "HostClient.drain/1",
            "HostClient.planRecovery/1",
            "HostClient.recover/1",
            "HostClient.repair/2",
            "HostClient.restore/1",
            "RaftHost.create/2",
            "RaftHost.delete/1",
            "RaftHost.drain/1",
            "RaftHost.repair/1",
            "RaftHost.replicas/0",
            "RaftHost.types/0",
            "HostClient.move/3",
            "HostClient.pauseMoves/0",
            "HostClient.placement/0",
            "HostClient.resumeMoves/0",
            "RaftHost.placement/0");

    private static final Simulation<?, ?, ?> ALL = Scenarios.ofPlacement();
    private static final int MAX_SEEDS = 50;

    @Test
    @Tag("long")
    @Tag("background")
    void everyCallOccursAndASeedIsReproducible() {
        Set<String> calls = new TreeSet<>();
        for (long seed = 1; seed <= MAX_SEEDS && (seed <= 3 || !calls.containsAll(CALLS)); seed++) {
            System.out.println("PlacementSimulationTest: seed " + seed);
            SeedReport report = TestkitAccess.run(ALL, seed, calls::addAll);
            if (seed == 1) {
                assertThat(SeedRange.hash(ALL.run(seed))).isEqualTo(SeedRange.hash(report));
            }
        }
        assertThat(calls).containsAll(CALLS);
    }

    @Test
    void thePlacementStatusReturnsQuicklyWithoutAMajority() {
        try (SimulatedHosts hosts =
                new SimulatedHosts(1, 3, host -> host.requestTimeout(Duration.ofMinutes(1))).store()) {
            List.of(0, 1, 2).forEach(hosts::start);
            hosts.run(Duration.ofSeconds(1));
            List.of(1, 2).forEach(hosts::crash);
            CompletableFuture<PlacementStatus> status = hosts.host(0).placement();
            assertThat(hosts.runUntil(status::isDone, Duration.ofSeconds(3))).isTrue();
            assertThat(status.join().obstacles().get(0)).contains("cannot reach a majority");
        }
    }
}
