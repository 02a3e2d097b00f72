package dev.coracle.entities;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Codec;
import dev.coracle.HostClient;
import dev.coracle.RaftException;
import dev.coracle.RaftHost;
import dev.coracle.RaftHostBuilder;
import dev.coracle.StoppedHost;
import dev.coracle.StoreRevisions;
import dev.coracle.effects.Topic;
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
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Simulates hosts and publishers that respond late. */
class SlowResponsesTest {
    private static final Topic<Place> TOPIC = Topic.of("orders", Codec.records(Place.class));
    private static final EntityType<Long> TYPE = EntityType.of("orders", Long.class, Request.class);
    private static final String SHARD = "orders/0";

    sealed interface Request {}

    record Place() implements Request, Command<Long, Void> {
        @Override
        public Void run(Entity<Long> order) {
            order.set(1L);
            order.emit(TOPIC, this);
            return null;
        }
    }

    private final SimulationEnvironment world = new SimulationEnvironment(1);
    private final List<RaftHost> hosts = new ArrayList<>();

    @AfterEach
    void close() {
        world.close();
    }

    @Test
    void anAdministratorsLookupOfTheShardsIsRetried() {
        start(builder -> builder, null);
        world.pause(0, Duration.ofSeconds(12));
        assertThat(EntityAdmin.of(clientOf(0), "orders").paused().join()).isEmpty();
    }

    @Test
    void aPublisherIsNotBlamedForTheTimeBeforeItsRelease() throws IOException {
        start(builder -> builder, null);
        Entities.of(hosts.get(0), TYPE).of("ann").call(new Place()).join();
        ByteArrayOutputStream backup = new ByteArrayOutputStream();
        clientOf(0).backup(backup);
        world.kill(0);
        start(builder -> builder, StoppedHost.Source.host(new ByteArrayInputStream(backup.toByteArray())));
        assertThat(problemOfEvents()).contains("--release");

        clientOf(1).effects(SHARD).releasePublishers().join();
        assertThat(problemOfEvents()).isEmpty();
        world.run(Duration.ofSeconds(5));
        assertThat(problemOfEvents()).isEmpty();
        world.run(Duration.ofSeconds(6));
        assertThat(problemOfEvents()).contains("slow, or hangs");
    }

    private String problemOfEvents() {
        var status = hosts.get(1).replicas().get(SHARD).effectsStatus();
        return status.backlogs().get(0).problem();
    }

    @Test
    void aQueryEndsAtItsDeadlineWhileAStartingLeaderProbesAVoter() {
        var query = startingLeaderWithPausedVoter()
                .withTimeout(Duration.ofMillis(100))
                .of("ann")
                .find();
        world.run(Duration.ofMillis(300));
        assertThat(query).isCompletedExceptionally();
        assertThat(query.handle((state, failure) -> RaftException.of(failure).kind()))
                .isCompletedWithValue(RaftException.Kind.TIMED_OUT);
    }

    @Test
    void aStartingLeaderDefersTheQueriesAboveItsLimit() {
        Entities<Long> orders = startingLeaderWithPausedVoter();
        var queries = Stream.generate(orders.of("ann")::find).limit(1100).toList();
        var impatient = orders.withTimeout(Duration.ofMillis(300)).of("ann").find();
        assertThat(impatient.handle((state, failure) -> failure).join()).hasMessageContaining("starting or stopping");
        queries.forEach(CompletableFuture::join);
    }

    private Entities<Long> startingLeaderWithPausedVoter() {
        start(builder -> builder.applicationRunning(false), null);
        for (int i = 0; i < 2; i++) {
            start(builder -> builder.applicationRunning(false).join(world.address(0)), null);
        }
        world.pause(2, Duration.ofSeconds(5));
        return Entities.of(hosts.get(0), TYPE);
    }

    private HostClient clientOf(int host) {
        return FrameworkAccess.get()
                .open(
                        HostClient.builder().addresses(world.address(host)).requestTimeout(Duration.ofSeconds(5)),
                        world.bootClient().world());
    }

    /** Starts a host whose publisher hangs. */
    private void start(UnaryOperator<RaftHostBuilder> settings, StoppedHost.Source backup) {
        int host = world.addHost();
        RaftHostBuilder builder = RaftHost.builder()
                .raftAddress(world.address(host))
                .dataDirectory(MemberFilePaths.DIRECTORY)
                .segmentBytes(1 << 16)
                .publisher(TOPIC, events -> new CompletableFuture<>())
                .shards("orders", ShardGroupTypeFactory.of(TYPE, group -> new InMemoryShard(TYPE, group)), 1);
        world.host(host).synchronizeCalendar();
        SimProcess process = world.boot(world.host(host));
        process.start(() -> {
            try {
                if (backup != null) {
                    FrameworkAccess.get()
                            .restoreHost(MemberFilePaths.DIRECTORY, StoreRevisions.LARGE, process.world(), backup);
                }
                hosts.add(FrameworkAccess.get().start(settings.apply(builder), process.world()));
            } catch (Exception e) {
                throw new AssertionError("host " + host + " did not start", e);
            }
        });
        world.run(Duration.ofSeconds(30));
    }
}
