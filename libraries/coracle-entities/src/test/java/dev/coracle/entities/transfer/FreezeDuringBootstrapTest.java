package dev.coracle.entities.transfer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.coracle.HostClient;
import dev.coracle.RaftHost;
import dev.coracle.entities.EntityTransfer;
import dev.coracle.entities.EntityType;
import dev.coracle.entities.transfer.SlowHostsTest.Probe;
import dev.coracle.entities.transfer.SlowHostsTest.Request;
import dev.coracle.testsupport.Await;
import dev.coracle.testsupport.Ports;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A freeze while the founders have not bootstrapped their cluster yet, on the real network. */
@Tag("slow")
@Timeout(180)
class FreezeDuringBootstrapTest {
    private static final EntityType<Probe> TYPE = EntityType.of("probes", Probe.class, Request.class);

    private final List<String> founders = Ports.addresses(3);
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final List<Future<RaftHost>> starts = new ArrayList<>();

    @TempDir
    private Path root;

    @AfterEach
    void close() throws InterruptedException {
        threads.shutdownNow();
        assertThat(threads.awaitTermination(1, TimeUnit.MINUTES)).isTrue();
        for (Future<RaftHost> start : starts) {
            var unused = catchThrowable(() -> start.get().close());
        }
    }

    @Test
    void waitsForTheFounders() throws Exception {
        start(0);
        Await.until("a freeze that times out gives the reason", () -> {
            Throwable failure = catchThrowable(() -> freeze(Duration.ofMillis(500)));
            return failure.getMessage().startsWith("the hosts: " + founders.get(0) + ": not a member yet");
        });

        Future<List<String>> obstacles = threads.submit(() -> freeze(Await.TIMEOUT));
        start(1);
        start(2);

        assertThat(obstacles.get()).isEmpty();
        for (Future<RaftHost> start : starts) {
            assertThat(start.get().groups()).containsKey("probes/0");
        }
    }

    private void start(int founder) {
        starts.add(threads.submit(() -> TYPE.addTo(RaftHost.builder(), 2)
                .raftAddress(founders.get(founder))
                .founders(founders.toArray(String[]::new))
                .dataDirectory(root.resolve("host-" + founder))
                .requestTimeout(Duration.ofSeconds(1))
                .start()));
    }

    private List<String> freeze(Duration timeout) throws Exception {
        try (HostClient client = HostClient.builder()
                .addresses(founders.get(0))
                .requestTimeout(timeout)
                .open()) {
            return EntityTransfer.of(client).freeze();
        }
    }
}
