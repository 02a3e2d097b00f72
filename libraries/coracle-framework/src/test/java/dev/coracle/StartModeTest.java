package dev.coracle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.codec.Dialect;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.management.membership.ReserveMemberIdTask;
import dev.coracle.internal.requests.retry.LeaderTaskCodec;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The start modes of members whose advertised address is beyond loopback. They all listen on loopback. */
@Tag("slow")
class StartModeTest {
    /** An address that is not on loopback. No resolver is asked for it, because it is not a valid name. */
    private static final String ADVERTISED = "not..resolved:7000";

    private final String listen = Cluster.freeAddresses(1).get(0);
    private Cluster cluster;

    @BeforeEach
    void open(@TempDir Path root) {
        cluster = new Cluster(root);
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    private Raft<String, Long, Journal> start(Consumer<RaftBuilder<String, Long, Journal>> mode) throws Exception {
        return cluster.start(
                "a", builder -> mode.accept(builder.raftAddress(listen).advertiseAddress(ADVERTISED)));
    }

    @Test
    void anEmptyDirectoryNeedsAStartMode() {
        assertThatThrownBy(() -> start(builder -> {}))
                .isInstanceOf(StartException.class)
                .hasMessageContainingAll("holds no member", "set founders", ADVERTISED, "set join");
        assertThatThrownBy(() -> start(builder -> builder.bootstrap().advertiseAddress("192.0.2.1:7000")))
                .hasMessageContaining("set founders");
        assertThatThrownBy(() -> start(builder -> builder.dialect(Dialect.RAFT_RS)))
                .hasMessageContainingAll("set members", "1=" + ADVERTISED);
        assertThat(cluster.directory("a").resolve("cluster")).doesNotExist();
        assertThatThrownBy(() -> RaftHost.builder()
                        .group("g", GroupType.of("t", name -> new Journal(), Codec.utf8(), Codec.int64()))
                        .raftAddress(listen)
                        .advertiseAddress(ADVERTISED)
                        .dataDirectory(cluster.directory("host"))
                        .start())
                .hasMessageContaining("set founders");
    }

    @Test
    void aDirectoryWithDataNeedsNone() throws Exception {
        cluster.start("a").propose("one").join();
        cluster.stop("a");
        assertThat(start(builder -> {}).propose("two").join()).isEqualTo(2);
    }

    @Test
    void aMemberInMemoryNeedsOneUnlessItsPortIsZero() throws Exception {
        cluster.inMemory();
        assertThatThrownBy(() -> start(builder -> {}))
                .isInstanceOf(StartException.class)
                .hasMessageContainingAll("inMemory: ", "set founders", "set join", "use port 0");
        assertThat(start(builder -> builder.raftAddress("127.0.0.1:0"))
                        .propose("one")
                        .join())
                .isEqualTo(1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aLoneFounderRefusesJoinsOnlyWhileItIsAlone(boolean byMembers) throws Exception {
        Consumer<RaftBuilder<String, Long, Journal>> alone = byMembers
                ? builder -> builder.members(List.of(Member.voter(1, ADVERTISED)))
                : builder -> builder.founders(ADVERTISED);
        start(alone.andThen(builder -> builder.requestTimeout(Duration.ofMillis(200))));
        cluster.stop("a");
        start(alone).propose("one").join();
        assertThatThrownBy(() -> cluster.start("b", builder -> builder.join(listen)))
                .hasMessageContainingAll("lists only itself", "all members in founders");
        cluster.stop("a");

        String second = Cluster.freeAddresses(1).get(0);
        cluster.start("a", builder -> builder.raftAddress(listen).founders(listen, second));
        cluster.start("b", builder -> builder.raftAddress(second).join(listen).learner(true));
        cluster.stop("a");

        start(alone).propose("two").join();
        try (Caller caller = World.real().networks().caller(null)) {
            byte[] request = LeaderTaskCodec.request(
                    new ReserveMemberIdTask("default", "127.0.0.1:9", 7), true, Cluster.PATIENCE.toNanos());
            byte[] reply = caller.call(listen, ReserveMemberIdTask.RPC.number(), request, Cluster.PATIENCE)
                    .join();
            assertThat(LeaderTaskCodec.readFailure(new ByteReader(reply))).isNull();
        }
    }

    @Test
    void aLoneFounderOnLoopbackAcceptsJoins() throws Exception {
        cluster.start("a", builder -> builder.raftAddress(listen).members(List.of(Member.voter(1, listen))));
        assertThat(cluster.start("b", builder -> builder.join(listen))
                        .propose("one")
                        .join())
                .isEqualTo(1);
    }
}
