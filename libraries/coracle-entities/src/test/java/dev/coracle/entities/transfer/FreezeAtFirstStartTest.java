package dev.coracle.entities.transfer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.HostClient;
import dev.coracle.entities.EntityTransfer;
import dev.coracle.entities.EntityType;
import dev.coracle.entities.internal.format.ShardRequest;
import dev.coracle.entities.internal.format.ShardResponse;
import dev.coracle.entities.internal.shard.InMemoryShard;
import dev.coracle.entities.internal.shard.ShardGroupTypeFactory;
import dev.coracle.entities.transfer.SlowHostsTest.Probe;
import dev.coracle.entities.transfer.SlowHostsTest.Request;
import dev.coracle.internal.access.FrameworkAccess;
import dev.coracle.testkit.HostFaults;
import dev.coracle.testkit.SimulatedHosts;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A freeze while the cluster has not created all declared types. */
class FreezeAtFirstStartTest {
    @ParameterizedTest(name = "seed {0}")
    @ValueSource(longs = {1, 2, 3})
    void waitsForTheTypesOfANewCluster(long seed) throws IOException {
        try (SimulatedHosts hosts = new SimulatedHosts(seed, 3, builder -> {})) {
            declare(hosts, "everywhere", 0);
            declare(hosts, "assigned", 3);
            EntityTransfer transfer = startAll(hosts);

            assertThat(transfer.freeze()).isEmpty();

            assertThat(isFrozen(transfer, "everywhere")).isTrue();
            assertThat(isFrozen(transfer, "assigned")).isTrue();
        }
    }

    @Test
    void freezesNothingUntilEnoughHostsHaveANewType() throws IOException {
        try (SimulatedHosts hosts = new SimulatedHosts(1, 3, builder -> {})) {
            declare(hosts, "old", 0);
            EntityTransfer transfer = startAll(hosts);
            assertThat(isFrozen(transfer, "old")).isFalse();
            declare(hosts, "added", 0);
            restart(hosts, 2);

            assertThatThrownBy(transfer::freeze)
                    .hasMessageContaining("declares added, but the cluster has not created");
            assertThat(isFrozen(transfer, "old")).isFalse();
            transfer.unfreeze(false);

            restart(hosts, 1);
            restart(hosts, 0);
            hosts.run(Duration.ofSeconds(10));
            hosts.isolate(1);
            hosts.run(Duration.ofSeconds(10));
            assertThat(transfer.freeze()).isEmpty();
            assertThat(isFrozen(transfer, "added")).isTrue();
        }
    }

    private static void declare(SimulatedHosts hosts, String name, int replicas) {
        EntityType<Probe> plain = EntityType.of(name, Probe.class, Request.class);
        EntityType<Probe> type = replicas == 0 ? plain : plain.replicas(replicas);
        var group = ShardGroupTypeFactory.of(type, shard -> new InMemoryShard(type, shard));
        hosts.shards(name, group, 2, ShardRequest.CODEC, ShardResponse.CODEC);
    }

    private static EntityTransfer startAll(SimulatedHosts hosts) {
        IntStream.range(0, 3).forEach(hosts::start);
        IntStream.range(0, 3).forEach(host -> awaitStart(hosts, host));
        var faults = HostFaults.of(hosts);
        return EntityTransfer.of(FrameworkAccess.get()
                .open(
                        HostClient.builder().addresses(faults.addresses()),
                        faults.bootClient().world()));
    }

    private static void restart(SimulatedHosts hosts, int host) {
        hosts.crash(host);
        hosts.start(host);
        awaitStart(hosts, host);
    }

    private static void awaitStart(SimulatedHosts hosts, int host) {
        assertThat(hosts.runUntil(() -> hosts.host(host) != null, Duration.ofSeconds(30)))
                .isTrue();
    }

    private static boolean isFrozen(EntityTransfer transfer, String type) throws IOException {
        return transfer.exportTo(type, new ByteArrayOutputStream(), items -> {}).isFrozen();
    }
}
