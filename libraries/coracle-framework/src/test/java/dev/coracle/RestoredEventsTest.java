package dev.coracle;

import static dev.coracle.Hosts.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.effects.EffectId;
import dev.coracle.effects.Event;
import dev.coracle.effects.LastEvent;
import dev.coracle.effects.Publisher;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.node.Clock;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The ids of events across restores, from a machine whose clock is behind. */
@Timeout(120)
@Tag("slow")
class RestoredEventsTest {
    private final ByteArrayOutputStream file = new ByteArrayOutputStream();
    private final BlockingQueue<Event<String>> events = new LinkedBlockingQueue<>();
    private final Publisher<String> publisher = batch -> CompletableFuture.completedStage(events.addAll(batch));
    private final List<LastEvent> told = new ArrayList<>();
    private volatile long offsetMillis = -TimeUnit.HOURS.toMillis(1);
    private Hosts hosts;
    private HostClient client;

    @BeforeEach
    void prepare(@TempDir Path directory) {
        hosts = new Hosts(directory).withShortElectionTimeout();
        client = HostClient.builder()
                .addresses(hosts.address(1))
                .requestTimeout(PATIENCE)
                .open(tool());
    }

    @AfterEach
    void close() {
        client.close();
        hosts.close();
    }

    private InputStream written() {
        return new ByteArrayInputStream(file.toByteArray());
    }

    private World tool() {
        World real = World.real();
        Clock clock = new Clock() {
            @Override
            public long nanoTime() {
                return real.clock().nanoTime();
            }

            @Override
            public long timeMillis() {
                return real.clock().timeMillis() + offsetMillis;
            }
        };
        return new World(clock, real.disk(), real.random(), real.threads(), real.networks());
    }

    private Event<String> emit(Proposer<String, Long> group, String value) throws InterruptedException {
        group.propose("emit " + value).join();
        Event<String> event = events.take();
        while (!event.value().equals(value)) {
            event = events.take();
        }
        return event;
    }

    private void assertToldBetween(Event<String> kept, Event<String> lost, int times) {
        assertThat(told).hasSize(times).allSatisfy(last -> {
            assertThat(last.source()).isEqualTo(kept.source());
            assertThat(last.group()).isEqualTo(kept.group());
            assertThat(last.id()).isGreaterThanOrEqualTo(kept.id()).isLessThan(lost.id());
        });
    }

    private EffectId restoreAndEmit(String value) throws Exception {
        client.restore(GroupRestore.ofHosts(written())
                .onLastEvent(told::add)
                .replacing()
                .publishing());
        return emit(client.client("g", Scripted.TYPE), value).id();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theyRiseOnHostsAndEachRestoreTellsTheLast(boolean onDisk) throws Exception {
        GroupType<String, Long, Scripted> type = GroupType.of(
                "scripted", group -> onDisk ? new Scripted.OnDisk() : new Scripted(), Codec.utf8(), Codec.int64());
        RaftHost host = hosts.start(1, hosts.alone(1).type(type).publisher(Scripted.NEWS, publisher));
        host.create("g", type).join();
        Event<String> kept = emit(host.client("g", type), "kept");
        client.backup(file);
        Event<String> lost = emit(host.client("g", type), "lost");

        List<EffectId> ids = new ArrayList<>(List.of(lost.id(), restoreAndEmit("first")));
        client.delete("g").join();
        ids.add(restoreAndEmit("deleted"));
        offsetMillis = -offsetMillis;
        ids.add(restoreAndEmit("ahead"));
        offsetMillis = -offsetMillis;
        ids.add(restoreAndEmit("behind"));
        host.replica("g").orElseThrow().close();
        ids.add(restoreAndEmit("stopped"));
        StoppedHost.restore(
                hosts.directory(2),
                StoppedHost.Source.host(written()).onLastEvent(told::add).publishing());

        assertThat(ids).isSorted().doesNotHaveDuplicates();
        assertToldBetween(kept, lost, 6);
    }

    private Raft<String, Long, Scripted> member() throws Exception {
        return Raft.builder(new Scripted(), Codec.utf8(), Codec.int64())
                .raftAddress(hosts.address(1))
                .dataDirectory(hosts.directory(1))
                .segmentBytes(1 << 20)
                .tickInterval(Duration.ofMillis(20))
                .requestTimeout(PATIENCE)
                .publisher(Scripted.NEWS, publisher)
                .start();
    }

    @Test
    void theSameHoldsForASingleMember() throws Exception {
        Event<String> kept;
        Event<String> lost;
        try (var raft = member()) {
            kept = emit(raft, "kept");
        }
        try (StoppedMember stopped = StoppedMember.open(hosts.directory(1), null, tool())) {
            stopped.beginNewCluster();
            stopped.releasePublishers();
            stopped.lastEvent().ifPresent(told::add);
            stopped.backup(file);
        }
        try (var raft = member()) {
            lost = emit(raft, "lost");
        }

        offsetMillis *= 2;
        StoppedMember.restore(written(), hosts.directory(2), null, tool());

        try (StoppedMember restored = StoppedMember.open(hosts.directory(2))) {
            restored.lastEvent().ifPresent(told::add);
            assertThat(restored.last().term()).isGreaterThan(lost.id().term());
        }
        assertToldBetween(kept, lost, 2);
    }
}
