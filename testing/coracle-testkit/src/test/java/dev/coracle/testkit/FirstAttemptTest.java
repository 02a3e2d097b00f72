package dev.coracle.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.store.Store;
import dev.coracle.testkit.internal.cluster.StoreCluster;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** How long {@code tryLock()} waits for a slow cluster. */
class FirstAttemptTest {
    @Test
    void onlyTheFirstAttemptOfAProcessWaitsForTheRequestTimeout() {
        SimulationEnvironment processes = new SimulationEnvironment(1);
        StoreCluster stores = new StoreCluster(processes, Duration.ofMinutes(1), builder -> builder);
        try (var cluster = stores.cluster()) {
            processes.addHost();
            processes.addHost();
            cluster.startFirst(0, 2);
            cluster.startFirst(1, 2);
            processes.run(Duration.ofSeconds(3));
            Store store = stores.openBeside(0, Duration.ofMinutes(1), Duration.ofSeconds(10));

            processes.pause(1, Duration.ofSeconds(4));
            assertThat(store.lock("first").tryLock()).isTrue();

            processes.pause(1, Duration.ofSeconds(4));
            assertThat(store.lock("later").tryLock()).isFalse();
        }
    }
}
