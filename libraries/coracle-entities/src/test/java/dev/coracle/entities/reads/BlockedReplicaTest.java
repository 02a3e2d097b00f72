package dev.coracle.entities.reads;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Consistency;
import dev.coracle.Member;
import dev.coracle.RaftHost;
import dev.coracle.entities.Command;
import dev.coracle.entities.Entities;
import dev.coracle.entities.Entity;
import dev.coracle.entities.EntityRef;
import dev.coracle.entities.EntityType;
import dev.coracle.testsupport.Await;
import dev.coracle.testsupport.Ports;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Stale reads on a real host whose replica is blocked by a command. */
@Tag("slow")
class BlockedReplicaTest {
    private static final Duration LIMIT = Duration.ofSeconds(30);
    private static final AtomicBoolean HAS_HUNG = new AtomicBoolean();
    private static final Semaphore RELEASE = new Semaphore(0);

    record Light(boolean on) {}

    sealed interface Request {}

    record Switch(boolean hangs) implements Request, Command<Light, Void> {
        @Override
        public Void run(Entity<Light> light) {
            if (hangs && !HAS_HUNG.getAndSet(true)) {
                RELEASE.acquireUninterruptibly();
            }
            light.set(new Light(true));
            return null;
        }
    }

    private static final EntityType<Light> TYPE = EntityType.of("lights", Light.class, Request.class);

    private final List<RaftHost> hosts = new ArrayList<>();

    @AfterEach
    void close() {
        RELEASE.release();
        hosts.forEach(RaftHost::close);
    }

    @Test
    void aStaleReadGoesToTheNewLeaderWithoutWaitingForTheReplica(@TempDir Path directory) throws Exception {
        List<String> addresses = Ports.addresses(3);
        List<Member> members = IntStream.range(0, 3)
                .mapToObj(i -> Member.voter(i + 1, addresses.get(i)))
                .toList();
        var starts = members.stream()
                .map(member -> new FutureTask<>(() -> TYPE.addTo(RaftHost.builder(), 1)
                        .raftAddress(addresses.get((int) member.id() - 1))
                        .dataDirectory(directory.resolve("host" + member.id()))
                        .segmentBytes(1 << 20)
                        .tickInterval(Duration.ofMillis(50))
                        .requestTimeout(LIMIT)
                        .members(members)
                        .start()))
                .toList();
        starts.forEach(task -> new Thread(task).start());
        for (var task : starts) {
            hosts.add(task.get());
        }
        EntityRef<Light> light = Entities.of(hosts.get(0), TYPE).of("a");
        light.call(new Switch(false)).join();
        var unused = light.call(new Switch(true));
        Await.until("the command hangs", HAS_HUNG::get);

        for (RaftHost host : hosts) {
            // An attempt on a blocked replica could otherwise take two election timeouts, which is longer than this.
            EntityRef<Light> stale = Entities.of(host, TYPE)
                    .withConsistency(Consistency.STALE)
                    .withTimeout(Duration.ofMillis(150))
                    .of("a");
            Await.until(
                    "a stale read succeeds",
                    () -> stale.find()
                            .handle((state, failure) -> failure == null && state.isPresent())
                            .join());
        }
        assertThat(RELEASE.hasQueuedThreads()).isTrue();
    }
}
