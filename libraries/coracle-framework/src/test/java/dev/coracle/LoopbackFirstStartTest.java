package dev.coracle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.codec.Dialect;
import dev.coracle.testsupport.Await;
import dev.coracle.testsupport.Ports;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A member on loopback starts without data and without a start mode, while its former cluster runs. */
@Tag("slow")
class LoopbackFirstStartTest {
    private Cluster cluster;

    @BeforeEach
    void open(@TempDir Path root) {
        // Members on 127.0.0.1 do not wait in tests.
        cluster = new Cluster(root).with(builder -> builder.raftAddress("127.0.0.2:" + Ports.free()));
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    /** Grows a cluster to three voters, stops one of them, and returns its address. */
    private String vacate(String name) throws Exception {
        Raft<String, Long, Journal> first = cluster.start("a");
        cluster.start("b", builder -> builder.join(first.raftAddress()));
        Raft<String, Long, Journal> third = cluster.start("c", builder -> builder.join(first.raftAddress()));
        first.propose("one").join();
        String address = cluster.get(name).raftAddress();
        cluster.stop(name);
        Await.until(() ->
                third.propose("two").handle((count, failure) -> failure == null).join());
        return address;
    }

    @ParameterizedTest
    @ValueSource(strings = {"a", "b"})
    void anEmptyDirectoryFailsToStartAndCanJoinInstead(String name) throws Exception {
        String address = vacate(name);
        for (int start = 0; start < 2; start++) {
            assertThatThrownBy(() -> cluster.start("emptied", builder -> builder.raftAddress(address)))
                    .isInstanceOf(StartException.class)
                    .hasMessageContainingAll("another cluster", "start with an empty one and join");
        }
        String running = cluster.get("c").raftAddress();
        assertThat(cluster.start(
                                "joiner",
                                builder -> builder.raftAddress(address).join(running))
                        .propose("three")
                        .join())
                .isGreaterThan(2);
    }

    @Test
    void aMemberInMemoryFailsToStart() throws Exception {
        cluster.inMemory();
        String address = vacate("a");
        assertThatThrownBy(() -> cluster.start("again", builder -> builder.raftAddress(address)))
                .hasMessageContaining("another cluster");
    }

    @Test
    void aMemberInRaftifysDialectDoesNotServeAnEmptyState() throws Exception {
        cluster.with(builder -> builder.dialect(Dialect.RAFT_RS));
        String address = vacate("a");
        assertThatThrownBy(() -> cluster.start("emptied", builder -> builder.raftAddress(address))
                        .propose("three", Duration.ofSeconds(1))
                        .join())
                .isInstanceOfAny(StartException.class, CompletionException.class);
    }
}
