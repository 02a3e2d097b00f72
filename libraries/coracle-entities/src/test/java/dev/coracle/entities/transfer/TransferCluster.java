package dev.coracle.entities.transfer;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.HostClient;
import dev.coracle.RaftHostBuilder;
import dev.coracle.entities.Entities;
import dev.coracle.entities.EntityTransfer;
import dev.coracle.entities.EntityType;
import dev.coracle.entities.internal.format.ShardRequest;
import dev.coracle.entities.internal.format.ShardResponse;
import dev.coracle.entities.internal.shard.InMemoryShard;
import dev.coracle.entities.internal.shard.ShardGroupTypeFactory;
import dev.coracle.internal.access.FrameworkAccess;
import dev.coracle.testkit.HostFaults;
import dev.coracle.testkit.SimulatedHosts;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/** Simulated hosts with entity types, and an operator's client. */
final class TransferCluster implements AutoCloseable {
    final SimulatedHosts hosts;
    final HostClient client;
    final EntityTransfer transfer;

    TransferCluster(long seed, int hostCount, int shards, Consumer<RaftHostBuilder> settings, EntityType<?>... types) {
        hosts = new SimulatedHosts(seed, hostCount, settings);
        for (EntityType<?> type : types) {
            var group = ShardGroupTypeFactory.of(type.replicas(hostCount), name -> new InMemoryShard(type, name));
            hosts.shards(type.name(), group, shards, ShardRequest.CODEC, ShardResponse.CODEC);
        }
        IntStream.range(0, hostCount).forEach(hosts::start);
        assertThat(hosts.runUntil(
                        () -> IntStream.range(0, hostCount).allMatch(host -> hosts.host(host) != null),
                        Duration.ofSeconds(30)))
                .isTrue();
        hosts.run(Duration.ofSeconds(1));
        client = FrameworkAccess.get()
                .open(
                        HostClient.builder().addresses(HostFaults.of(hosts).addresses()),
                        HostFaults.of(hosts).bootClient().world());
        transfer = EntityTransfer.of(client);
    }

    <S> Entities<S> entities(EntityType<S> type) {
        return Entities.of(client, type);
    }

    void restartLeaderOf(String shard) {
        int leader = hosts.leader(shard);
        if (leader >= 0) {
            hosts.crash(leader);
            hosts.start(leader);
        }
    }

    void freeze() throws IOException {
        for (int attempts = 0; !transfer.freeze().isEmpty(); attempts++) {
            assertThat(attempts).as("%s", transfer.freeze()).isLessThan(50);
            hosts.run(Duration.ofMillis(200));
        }
    }

    String export(String type) throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        transfer.exportTo(type, out, items -> {});
        return out.toString(UTF_8);
    }

    long load(String type, String file) throws IOException {
        return load(type, file.getBytes(UTF_8));
    }

    long load(String type, byte[] file) throws IOException {
        return transfer.importFrom(type, new ByteArrayInputStream(file), true, items -> {})
                .items();
    }

    EntityTransfer.Summary check(String type, String file) throws IOException {
        return check(type, file.getBytes(UTF_8));
    }

    EntityTransfer.Summary check(String type, byte[] file) throws IOException {
        return transfer.checkImport(type, new ByteArrayInputStream(file), true, items -> {});
    }

    @Override
    public void close() {
        hosts.close();
    }
}
