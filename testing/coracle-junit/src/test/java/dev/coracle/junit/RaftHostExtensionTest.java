package dev.coracle.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.Codec;
import dev.coracle.Consistency;
import dev.coracle.GroupType;
import dev.coracle.Raft;
import dev.coracle.RaftHost;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("slow")
class RaftHostExtensionTest {
    private static final GroupType<Long, Long, Sum> SUM =
            GroupType.of("sum", group -> new Sum(), Codec.int64(), Codec.int64());

    private static final GroupType<Long, Long, Sum> FEW = GroupType.of(
                    "few", group -> new Sum(), Codec.int64(), Codec.int64())
            .replicas(2);

    @RegisterExtension
    final RaftHostExtension hosts = RaftHostExtension.of(host -> host.group("orders", SUM))
            .with(host -> host.shards("carts", SUM, 2).shards("few", FEW, 4));

    @Test
    void writesGoOnWhenALeaderStopsAndItsHostCatchesUp() throws Exception {
        assertThat(hosts.hosts()).hasSize(3);
        RaftHost first = hosts.leader("orders", SUM);
        assertThat(first.client("orders", SUM).propose(40L).join()).isEqualTo(40);
        assertThatThrownBy(() -> hosts.startAgain(first)).hasMessageContaining("call stop first");

        hosts.stop(first);
        assertThat(hosts.leader("orders", SUM)).isNotSameAs(first);
        assertThat(hosts.any().client("orders", SUM).propose(2L).join()).isEqualTo(42);
        assertThat(hosts.any().shards("carts", SUM).of("alice").propose(7L).join())
                .isEqualTo(7);

        RaftHost again = hosts.startAgain(first);
        assertThat(again.id()).isEqualTo(first.id());
        hosts.awaitSameState("orders", SUM);
        assertThat(hosts.hosts()).hasSize(3).allSatisfy(host -> {
            Raft<Long, Long, Sum> replica = host.replica("orders", SUM).orElseThrow();
            assertThat(replica.read(Consistency.STALE, Sum::value).join()).isEqualTo(42);
        });
    }

    @Test
    void anAddedHostHasItsShare() throws Exception {
        assertThat(hosts.addHost().placement().join().hosts()).hasSize(4).allMatch(host -> host.replicas() == 3 + 2);
        assertThat(hosts.leader("few/0", FEW).client("few/0", FEW).propose(1L).join())
                .isEqualTo(1);
    }
}
