package dev.coracle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.codec.Dialect;
import dev.coracle.testsupport.Await;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class AttributesTest {
    private static Map<String, String> api(long id) {
        return Map.of("api", "server-" + id + ":8080");
    }

    private static RaftClient<String, Long> client(String address) {
        return RaftClient.builder(Codec.utf8(), Codec.int64())
                .addresses(address)
                .requestTimeout(Cluster.PATIENCE)
                .open();
    }

    @Test
    void areFewAndSmall() {
        var builder = Raft.builder(new Journal(), Codec.utf8(), Codec.int64());
        for (int i = 0; i < 15; i++) {
            builder.attribute("name " + i, "");
        }
        builder.attribute("é".repeat(32), "é".repeat(512)).attribute("name 0", "replaced");

        assertThatIllegalArgumentException()
                .isThrownBy(() -> builder.attribute("more", ""))
                .withMessage("attribute: \"more\" exceeds the limit of 16 attributes");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> builder.attribute("name 0", "é".repeat(513)))
                .withMessageContaining("1,024 bytes");
        for (String name : List.of("", "é".repeat(33))) {
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> builder.attribute(name, ""))
                    .withMessageContaining("1 to 64 bytes");
        }
    }

    @Test
    @Tag("slow")
    void membersAndClientsReadThemAndFollowTheLeader(@TempDir Path directory) throws Exception {
        List<Member> members = Cluster.listed(3);
        try (Cluster cluster = new Cluster(directory);
                RaftClient<String, Long> client = client(members.get(2).address())) {
            for (Member member : members) {
                cluster.start(
                        Cluster.nameOf(member.id()),
                        builder -> builder.raftAddress(member.address())
                                .members(members)
                                .attribute("api", api(member.id()).get("api")));
            }
            var first = cluster.get("a");
            for (Member member : members) {
                Await.until("the client has followed", () -> {
                    Cluster.handOver(first, member.id());
                    return client.leaderAttributes().join().equals(api(member.id()));
                });
                assertThat(first.attributes(member).join()).isEqualTo(api(member.id()));
                assertThat(client.attributes(member).join()).isEqualTo(api(member.id()));
            }

            Member misplaced = Member.voter(2, members.get(2).address());
            assertThatThrownBy(client.attributes(misplaced)::join).hasMessageContaining("member 3 listens there");
            cluster.stop("c");
            assertThatThrownBy(first.attributes(members.get(2))::join)
                    .hasCauseInstanceOf(IOException.class)
                    .hasMessageContaining("member 3 has not sent its attributes");
        }
    }

    @Test
    @Tag("slow")
    void membersReadThemInTheDialectOfRaftRs(@TempDir Path directory) throws Exception {
        List<Member> members = Cluster.listed(2);
        try (Cluster cluster = new Cluster(directory)) {
            var rafts = cluster.with(builder -> builder.dialect(Dialect.RAFT_RS).attribute("api", "server-2:8080"))
                    .startListed(members);
            rafts.get(0).awaitLeader().join();

            assertThat(rafts.get(0).attributes(members.get(1)).join()).isEqualTo(api(2));
        }
    }

    @Test
    @Tag("slow")
    void areNotStored(@TempDir Path directory) throws Exception {
        try (Cluster cluster = new Cluster(directory)) {
            var first = cluster.start("a", builder -> builder.attribute("api", "old"));
            first.snapshot().join();
            cluster.stop("a");
            cluster.start("a", builder -> builder.raftAddress(first.raftAddress()));

            try (RaftClient<String, Long> client = client(first.raftAddress())) {
                assertThat(client.leaderAttributes().join()).isEmpty();
            }
        }
    }

    @Test
    @Tag("slow")
    void theClientsOfAHostedGroupFindItsLeader(@TempDir Path directory) throws Exception {
        var single = Hosts.SUM.replicas(1);
        try (Hosts hosts = new Hosts(directory);
                HostClient remote = HostClient.builder()
                        .addresses(hosts.address(1))
                        .requestTimeout(Hosts.PATIENCE)
                        .open()) {
            for (int id = 1; id <= 3; id++) {
                hosts.start(
                        id, hosts.first(id).attribute("api", api(id).get("api")).group("single", single));
            }
            hosts.get(1).awaitLeaders(Hosts.PATIENCE).join();
            List<RaftClient<Long, Long>> clients = new ArrayList<>(List.of(remote.client("single", single)));
            List<RaftHost> all = List.of(hosts.get(1), hosts.get(2), hosts.get(3));
            all.forEach(host -> clients.add(host.client("single", single)));

            for (RaftClient<Long, Long> client : clients) {
                Map<String, String> found = client.leaderAttributes().join();
                assertThat(all)
                        .filteredOn(host -> api(host.id()).equals(found))
                        .singleElement()
                        .matches(host -> host.replica("single").isPresent());
                for (Member host : client.members()) {
                    assertThat(client.attributes(host).join()).isEqualTo(api(host.id()));
                }
            }
        }
    }
}
