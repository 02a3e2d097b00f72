package dev.coracle.entities.tasks;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.HostClient;
import dev.coracle.RaftHost;
import dev.coracle.RaftHostBuilder;
import dev.coracle.StoppedHost;
import dev.coracle.StoreRevisions;
import dev.coracle.entities.Command;
import dev.coracle.entities.Entities;
import dev.coracle.entities.Entity;
import dev.coracle.entities.EntityHost;
import dev.coracle.entities.EntityType;
import dev.coracle.entities.Task;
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
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The idempotency keys of tasks that timers start. */
@Tag("slow")
class TimerTaskKeysTest {
    private record Subscription(long cents) {}

    private sealed interface Request {}

    private record Subscribe(long dueMillis) implements Request, Command<Subscription, Void> {
        @Override
        public Void run(Entity<Subscription> subscription) {
            subscription.set(new Subscription(5));
            subscription.schedule("renewal", Instant.ofEpochMilli(dueMillis), new Renew());
            return null;
        }
    }

    private record Renew() implements Request, Command<Subscription, Void> {
        @Override
        public Void run(Entity<Subscription> subscription) {
            subscription.start("fee", CHARGE, subscription.state().cents());
            subscription.start("tax", CHARGE, 1L);
            return null;
        }
    }

    private static final Task<Subscription, Long> CHARGE = Task.of("charge", Long.class);
    private static final EntityType<Subscription> TYPE =
            EntityType.of("subscriptions", Subscription.class, Request.class).task(CHARGE);
    private static final Duration SETTLE = Duration.ofSeconds(10);
    private static final Duration PERIOD = Duration.ofMinutes(1);

    private final SimulationEnvironment world = new SimulationEnvironment(1);
    private final List<RaftHost> hosts = new ArrayList<>();
    private final List<String> keys = new ArrayList<>();
    private long dueMillis;

    @AfterEach
    void close() {
        world.close();
    }

    @Test
    void aTimerThatFiresAgainAfterARestoreGivesItsTasksTheSameKeys() throws IOException {
        start(null);
        subscribe(0);
        StoppedHost.Source backup = backUp();
        world.run(PERIOD);
        List<String> original = List.copyOf(keys);
        assertThat(original).hasSize(2).allMatch(key -> UUID.fromString(key).version() == 4);

        keys.clear();
        start(backup.publishing());
        assertThat(keys).containsExactlyInAnyOrderElementsOf(original);
    }

    @Test
    void otherTimersGiveOtherKeys() throws IOException {
        start(null);
        start(null);
        StoppedHost.Source backup = backUp();
        // Two clusters have timers with the same name, ID and due time.
        subscribe(0);
        subscribe(1);
        world.run(PERIOD);

        // A restored cluster assigns the same ID to a later timer.
        start(backup.publishing());
        dueMillis += 2 * PERIOD.toMillis();
        subscribe(2);
        world.run(PERIOD.multipliedBy(2));
        assertThat(keys).hasSize(6).doesNotHaveDuplicates();
    }

    private void subscribe(int host) {
        Entities.of(hosts.get(host), TYPE)
                .of("ann")
                .call(new Subscribe(dueMillis))
                .join();
    }

    private StoppedHost.Source backUp() throws IOException {
        ByteArrayOutputStream backup = new ByteArrayOutputStream();
        try (HostClient client = FrameworkAccess.get()
                .open(
                        HostClient.builder().addresses(world.address(0)),
                        world.bootClient().world())) {
            client.backup(backup);
        }
        return StoppedHost.Source.host(new ByteArrayInputStream(backup.toByteArray()));
    }

    /** Starts a cluster of one host. */
    private void start(StoppedHost.@Nullable Source backup) {
        int host = world.addHost();
        RaftHostBuilder builder = RaftHost.builder()
                .raftAddress(world.address(host))
                .dataDirectory(MemberFilePaths.DIRECTORY)
                .segmentBytes(1 << 16)
                .shards(TYPE.name(), ShardGroupTypeFactory.of(TYPE, group -> new InMemoryShard(TYPE, group)), 1);
        EntityHost.of(builder).handler(CHARGE, (cents, attempt) -> {
            keys.add(attempt.idempotencyKey());
            return null;
        });
        world.host(host).synchronizeCalendar();
        SimProcess process = world.boot(world.host(host));
        if (host == 0) {
            dueMillis = process.world().clock().timeMillis() + PERIOD.toMillis();
        }
        process.start(() -> {
            try {
                if (backup != null) {
                    FrameworkAccess.get()
                            .restoreHost(MemberFilePaths.DIRECTORY, StoreRevisions.LARGE, process.world(), backup);
                }
                hosts.add(FrameworkAccess.get().start(builder, process.world()));
            } catch (Exception e) {
                throw new AssertionError("host " + host + " did not start", e);
            }
        });
        world.run(SETTLE);
    }
}
