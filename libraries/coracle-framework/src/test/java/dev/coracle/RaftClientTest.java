package dev.coracle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.requests.rpc.MemberRpcs;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(90)
@Tag("slow")
class RaftClientTest {
    private StockCluster cluster;

    @BeforeEach
    void open() throws Exception {
        cluster = new StockCluster(builder -> {});
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    private static RaftClient<String, Long> client(String... addresses) {
        return RaftClient.builder(Codec.utf8(), Codec.int64())
                .addresses(addresses)
                .requestTimeout(Cluster.PATIENCE)
                .open();
    }

    @Test
    void proposesAndAsksByTheAddressOfAnyMember() {
        try (RaftClient<String, Long> client = client(cluster.follower().raftAddress())) {
            assertThat(client.propose("+5").join()).isEqualTo(5);
            assertThat(client.query("count").join()).isEqualTo(5);
            assertThat(client.propose("clear").join()).isNull();
            assertThat(client.members()).hasSize(3);
            ClientSession<String, Long> session = client.openSession().join();
            assertThat(session.propose("+7").join()).isEqualTo(7);
            RaftException refusal =
                    RaftException.of(catchThrowable(() -> client.propose("-8").join()));
            assertThat(refusal).hasMessage("there are only 7 pieces").hasCauseInstanceOf(CommandRefusedException.class);
            assertThat(RaftException.of(
                            catchThrowable(() -> client.query("weight").join())))
                    .hasMessage("no question: weight");
        }
    }

    @Test
    void aMemberAsksTheLeadersMachine() {
        cluster.leader().propose("+5").join();

        for (var member : List.of(cluster.leader(), cluster.follower())) {
            assertThat(member.query("count", Cluster.PATIENCE).join()).isEqualTo(5);
            assertThat(member.poll("count", Cluster.PATIENCE).join()).isEqualTo(5);
            assertThatThrownBy(member.query("weight", Cluster.PATIENCE)::join).hasMessageContaining("no question");
        }
    }

    @Test
    void aCallThatIsMeantForAnotherMemberIsNotAnswered() {
        Member impostor = Member.voter(cluster.leader().id(), cluster.follower().raftAddress());
        byte[] request = MemberRpcs.AWAIT_APPLIED
                .request()
                .encode(MemberRpcs.AwaitApplied.at(impostor.id(), 0, Cluster.PATIENCE.toNanos()));
        try (Caller caller = World.real().networks().caller(null)) {
            assertThatThrownBy(caller.call(
                            impostor.address(), MemberRpcs.AWAIT_APPLIED.number(), request, Cluster.PATIENCE)::join)
                    .hasMessageContaining("listens there");
        }
    }

    @Test
    void followsTheLeader() {
        try (RaftClient<String, Long> client = client(cluster.addresses())) {
            ClientSession<String, Long> session = client.openSession().join();
            assertThat(session.propose("+1").join()).isEqualTo(1);
            cluster.leader().close();
            assertThat(session.propose("+1").join()).isEqualTo(2);
            assertThat(client.query("count").join()).isEqualTo(2);
        }
    }

    @Test
    void everyRequestEndsInTime() {
        String nowhere = Cluster.freeAddresses(1).get(0);
        RaftClient<String, Long> client = client(nowhere);
        RaftException failure = RaftException.of(catchThrowable(
                () -> client.propose("+1", Duration.ofMillis(300)).join()));
        assertThat(failure.kind()).isEqualTo(RaftException.Kind.NO_LEADER);
        assertThat(failure.certainty()).isEqualTo(RaftException.Certainty.RETRY);
        assertThat(failure).hasMessageContaining(nowhere);
        var open = client.propose("+1");
        client.close();
        assertThat(RaftException.of(catchThrowable(open::join)).kind()).isEqualTo(RaftException.Kind.STOPPED);
        assertThatThrownBy(() -> RaftClient.builder(Codec.utf8(), Codec.int64()).open())
                .hasMessage("addresses: none must be given: set the address of at least one member");
    }
}
