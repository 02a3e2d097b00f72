package dev.coracle.internal.hosts.replicas;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Codec;
import dev.coracle.GroupType;
import dev.coracle.RaftHost;
import dev.coracle.ValueStateMachine;
import dev.coracle.ValueStateMachine.Next;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.hosts.RunningHost;
import dev.coracle.internal.requests.retry.RequestRetryQueue;
import dev.coracle.internal.requests.route.LeaderLocator;
import dev.coracle.internal.requests.route.MonitoredPeerRegistry;
import dev.coracle.internal.requests.route.RequestClockAndTimeouts;
import dev.coracle.testsupport.Ports;
import java.lang.reflect.Field;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class LocalReplicaPreferringLeaderLocatorTest {
    private static final GroupType<Long, Long, ValueStateMachine<Long, Long, Long>> TYPE = GroupType.of(
            "last",
            group -> new ValueStateMachine<Long, Long, Long>(0L, Codec.int64(), (last, next) -> new Next<>(next, last)),
            Codec.int64(),
            Codec.int64());

    /**
     * A restore changes a group's cluster ID before the old replica has stopped. That replica's term says nothing about
     * the restored group.
     */
    @Test
    void aReplicaIsALocalNodeOnlyOfItsOwnCluster(@TempDir Path directory) throws Exception {
        try (RaftHost host = RaftHost.builder()
                .raftAddress(Ports.address())
                .dataDirectory(directory)
                .segmentBytes(1 << 20)
                .group("orders", TYPE)
                .start()) {
            host.awaitLeaders(Duration.ofSeconds(30)).join();
            ReplicaLifecycleManager lifecycle = internals(host).replicas().lifecycle("orders");
            var sender = new RequestClockAndTimeouts(
                    World.real().clock(), 1, (task, delay) -> {}, () -> false, () -> null, true, Runnable::run);
            LeaderLocator locator = new LocalReplicaPreferringLeaderLocator(
                    lifecycle, host.id(), null, new MonitoredPeerRegistry(sender, null), new RequestRetryQueue());
            long clusterId = lifecycle.metadata().clusterId();

            assertThat(locator.localNode(clusterId)).isNotNull();
            assertThat(locator.localNode(clusterId + 1)).isNull();
        }
    }

    private static RunningHost internals(RaftHost host) throws ReflectiveOperationException {
        Field field = RaftHost.class.getDeclaredField("host");
        field.setAccessible(true);
        return (RunningHost) field.get(host);
    }
}
