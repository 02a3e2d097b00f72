package dev.coracle.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Codec;
import dev.coracle.GroupType;
import dev.coracle.QueryableStateMachine;
import dev.coracle.RaftClient;
import dev.coracle.testkit.internal.cluster.MultiGroupCluster;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** A rolling upgrade in which the leader's answers have a further component, in the middle of their bytes. */
class GrownResultTest {
    record Line(long cents) {}

    record Page(List<Line> lines) {}

    record LaterLine(long cents, String text) {}

    record LaterPage(List<LaterLine> lines) {}

    private static final Page PAGE = new Page(List.of(new Line(1), new Line(2)));
    private static final LaterPage LATER = new LaterPage(List.of(new LaterLine(1, "a"), new LaterLine(2, "b")));

    private record Answering<R>(R answer) implements QueryableStateMachine<Long, R> {
        @Override
        public R apply(Long command) {
            return answer;
        }

        @Override
        public R query(Long question) {
            return answer;
        }

        @Override
        public PinnedState snapshot() {
            return out -> {};
        }

        @Override
        public void restore(InputStream in) throws IOException {
            in.readAllBytes();
        }
    }

    @Test
    void anEarlierHostUnderstandsALaterLeader() {
        GroupType<Long, Page, Answering<Page>> earlier =
                GroupType.of("pages", group -> new Answering<>(PAGE), Codec.int64(), Codec.records(Page.class));
        GroupType<Long, LaterPage, Answering<LaterPage>> later =
                GroupType.of("pages", group -> new Answering<>(LATER), Codec.int64(), Codec.records(LaterPage.class));
        Codec<Object> unchecked = Codec.of(result -> new byte[0], bytes -> PAGE);
        SimulationEnvironment processes = new SimulationEnvironment(1);
        try (MultiGroupCluster hosts = new MultiGroupCluster(processes, (host, builder) -> {})) {
            MultiGroupCluster.groupNames("pages", 3).forEach(shard -> hosts.newGroup(shard, Codec.int64(), unchecked));
            hosts.declare("pages", 3, host -> host.equals(processes.host(0)) ? earlier : later);
            IntStream.range(0, 3).forEach(host -> processes.addHost());
            IntStream.range(0, 3).forEach(host -> hosts.startFirst(host, 3));
            processes.run(Duration.ofSeconds(5));
            List<String> shards = List.of("pages/0", "pages/1", "pages/2");
            assertThat(shards)
                    .anyMatch(shard ->
                            !hosts.host(0).replica(shard, earlier).orElseThrow().isLeader());

            for (String shard : shards) {
                RaftClient<Long, Page> client = hosts.host(0).client(shard, earlier);
                assertThat(client.query(0L).join()).isEqualTo(PAGE);
                assertThat(client.propose(0L).join()).isEqualTo(PAGE);
                assertThat(hosts.host(0)
                                .replica(shard, earlier)
                                .orElseThrow()
                                .propose(0L)
                                .join())
                        .isEqualTo(PAGE);
            }
        }
    }
}
