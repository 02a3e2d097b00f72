package dev.coracle.entities.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.entities.Command;
import dev.coracle.entities.Entity;
import dev.coracle.entities.EntityType;
import java.io.IOException;
import java.time.Duration;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** An operator's requests while hosts lag behind. */
@Tag("slow")
class SlowHostsTest {
    record Probe() {}

    sealed interface Request extends Command<Probe, Integer> {}

    record ReadVersion() implements Request {
        @Override
        public Integer run(Entity<Probe> probe) {
            return probe.requiredApplicationVersion();
        }
    }

    private static final int VERSIONS = 30;
    private static final EntityType<Probe> PROBES = EntityType.of("probes", Probe.class, Request.class);

    @AutoClose
    private final TransferCluster cluster =
            new TransferCluster(1, 3, 3, builder -> builder.applicationVersion(VERSIONS), PROBES);

    @Test
    void everyShardSeesARequiredVersionInItsNextCommand() {
        cluster.client.balanceLeaders().join();
        var probes = cluster.entities(PROBES);
        for (int version = 1; version <= VERSIONS; version++) {
            cluster.client.require(0, version).join();
            var calls = IntStream.range(0, 12)
                    .mapToObj(key -> probes.of("k" + key).call(new ReadVersion()))
                    .toList();
            assertThat(calls).map(call -> call.join()).containsOnly(version);
        }
    }

    @Test
    void repeatingARequirementSucceedsWhileAHostIsDown() {
        cluster.client.require(0, 1).join();
        cluster.hosts.crash(2);
        cluster.hosts.run(Duration.ofSeconds(10));
        assertThat(cluster.client.require(0, 1).join()).isNull();
    }

    @Test
    void anExportRetriesTheLookupOfItsShards() throws IOException {
        IntStream.range(0, 3).forEach(host -> cluster.hosts.pause(host, Duration.ofSeconds(12)));
        assertThat(cluster.export("probes")).contains("\"kind\":\"end\"");
    }
}
