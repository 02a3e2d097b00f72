package dev.coracle.entities.tasks;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.ClusterClient;
import dev.coracle.HostClient;
import dev.coracle.RaftHost;
import dev.coracle.RaftHostBuilder;
import dev.coracle.StoppedHost;
import dev.coracle.StoreRevisions;
import dev.coracle.entities.Entities;
import dev.coracle.entities.EntityHost;
import dev.coracle.entities.EntityType;
import dev.coracle.entities.internal.shard.InMemoryShard;
import dev.coracle.entities.internal.shard.ShardGroupTypeFactory;
import dev.coracle.internal.access.FrameworkAccess;
import dev.coracle.testkit.internal.base.MemberFilePaths;
import dev.coracle.testkit.internal.world.SimProcess;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs a rehearsal under faults. {@code -DbackupSeeds=N} sets the number of seeds. */
@Tag("slow")
class RehearsalSimulationTest {
    private static final EntityType<Booking> RESTORED = Booking.with(Booking.CHARGE);
    private static final EntityType<Booking> ADDED =
            EntityType.of("added", Booking.class, Booking.Request.class).task(Booking.CHARGE);
    private static final Duration SETTLE = Duration.ofSeconds(30);

    private final Map<Integer, RaftHost> hosts = new TreeMap<>();
    private final List<Long> charges = new ArrayList<>();
    private SimulationEnvironment world;

    static LongStream seeds() {
        return LongStream.rangeClosed(1, Long.getLong("backupSeeds", 2));
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void noTaskRunsUntilTheRelease(long seed) throws IOException {
        System.out.println("RehearsalSimulationTest: seed " + seed);
        try (SimulationEnvironment environment = new SimulationEnvironment(seed)) {
            world = environment;
            start(world.addHost(), null);
            world.run(SETTLE);
            pay(0, RESTORED, 1);
            start(world.addHost(), backUp(0).rehearsal());
            world.run(SETTLE);
            pay(1, RESTORED, 2);
            pay(1, ADDED, 3);
            ClusterClient cluster = FrameworkAccess.get()
                    .open(
                            ClusterClient.builder().addresses(world.address(1)),
                            world.bootClient().world());
            if (seed % 2 == 0) {
                cluster.snapshot(hosts.get(1).members().get(0)).join();
            }
            moveAndCrash(new SplittableRandom(seed));
            assertThat(charges).isEmpty();
            assertThat(hosts.get(2).statusOfAll().join().toString()).contains("because this cluster is a rehearsal");

            StoppedHost.Source ofRehearsal = backUp(2);
            HostClient client = FrameworkAccess.get()
                    .open(
                            HostClient.builder().addresses(world.address(2)),
                            world.bootClient().world());
            client.effects("added/0").releasePublishers().join();
            world.run(SETTLE);
            assertThat(charges).containsExactly(3L);
            cluster.effects().releasePublishers().join();
            client.effects("bookings/0").releasePublishers().join();
            world.run(SETTLE);
            assertThat(charges).containsExactlyInAnyOrder(1L, 2L, 3L);

            charges.clear();
            start(world.addHost(), ofRehearsal);
            world.run(SETTLE);
            assertThat(charges).as("after a plain restore").isEmpty();
            assertThat(hosts.get(5).statusOfAll().join().toString())
                    .contains("tasks are waiting (2), because this group was restored or recovered");
        }
    }

    private void moveAndCrash(SplittableRandom random) {
        for (int i = 0; i < 3; i++) {
            start(world.addHost(), null);
            world.run(SETTLE);
        }
        hosts.get(2).drain(hosts.get(1).id()).join();
        for (int i = 0; i < 8; i++) {
            int host = random.nextInt(1, 5);
            world.crash(host);
            world.run(Duration.ofMillis(random.nextInt(5000)));
            start(host, null);
        }
        world.run(SETTLE);
    }

    private void pay(int host, EntityType<Booking> type, long cents) {
        Entities.of(hosts.get(host), type)
                .of("key" + cents)
                .call(new Booking.Pay(cents))
                .join();
    }

    private StoppedHost.Source backUp(int host) throws IOException {
        ByteArrayOutputStream backup = new ByteArrayOutputStream();
        try (HostClient client = FrameworkAccess.get()
                .open(
                        HostClient.builder().addresses(world.address(host)),
                        world.bootClient().world())) {
            client.backup(backup);
        }
        return StoppedHost.Source.host(new ByteArrayInputStream(backup.toByteArray()));
    }

    /** Host 0 is the original. It has no handler, so that its tasks stay pending. */
    private void start(int host, StoppedHost.Source backup) {
        RaftHostBuilder builder = RaftHost.builder()
                .raftAddress(world.address(host))
                .dataDirectory(MemberFilePaths.DIRECTORY)
                .segmentBytes(1 << 16);
        for (EntityType<Booking> type : host == 0 ? List.of(RESTORED) : List.of(RESTORED, ADDED)) {
            builder.shards(type.name(), ShardGroupTypeFactory.of(type, group -> new InMemoryShard(type, group)), 1);
        }
        if (host > 0) {
            EntityHost.of(builder).handler(Booking.CHARGE, (cents, attempt) -> {
                charges.add(cents);
                return null;
            });
        }
        if (host > 1 && backup == null) {
            builder.join(world.address(1));
        }
        world.host(host).synchronizeCalendar();
        SimProcess process = world.boot(world.host(host));
        process.start(() -> {
            try {
                if (backup != null) {
                    FrameworkAccess.get()
                            .restoreHost(MemberFilePaths.DIRECTORY, StoreRevisions.LARGE, process.world(), backup);
                }
                hosts.put(host, FrameworkAccess.get().start(builder, process.world()));
            } catch (Exception e) {
                throw new AssertionError("host " + host + " did not start", e);
            }
        });
    }
}
