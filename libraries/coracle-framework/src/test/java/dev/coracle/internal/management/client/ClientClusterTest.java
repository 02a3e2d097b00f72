package dev.coracle.internal.management.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.coracle.ClientSession;
import dev.coracle.Cluster;
import dev.coracle.ClusterClient;
import dev.coracle.Codec;
import dev.coracle.Journal;
import dev.coracle.Member;
import dev.coracle.MemberReport;
import dev.coracle.Raft;
import dev.coracle.RaftClient;
import dev.coracle.RaftException;
import dev.coracle.StoppedMember;
import dev.coracle.internal.access.FrameworkAccess;
import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.foundation.world.Network;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.requests.command.ProposeInSessionTask;
import dev.coracle.internal.requests.command.QueryTask;
import dev.coracle.internal.requests.retry.LeaderTaskCodec;
import dev.coracle.node.Failure;
import dev.coracle.transport.tcp.CallException;
import dev.coracle.transport.tcp.TlsCredentials;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Which cluster a client talks to when addresses change hands, and how it treats members of older versions. */
@Timeout(90)
@Tag("slow")
class ClientClusterTest {
    private Cluster cluster;
    private String address;
    private Raft<String, Long, Journal> first;

    @BeforeEach
    void start(@TempDir Path root) throws Exception {
        cluster = new Cluster(root);
        address = Cluster.freeAddresses(1).get(0);
        first = cluster.start("first", builder -> builder.raftAddress(address));
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    /** A world for clients in which answers are replaced, by the kind of their request. */
    private static World answering(BiFunction<Integer, byte[], CompletableFuture<byte[]>> change) {
        return answering(Set.of(), change);
    }

    private static World answering(
            Set<String> unreachable, BiFunction<Integer, byte[], CompletableFuture<byte[]>> change) {
        World real = World.real();
        return new World(real.clock(), real.disk(), real.random(), real.threads(), new World.Networks() {
            @Override
            public Network bind(World.Binding binding) {
                throw new UnsupportedOperationException();
            }

            @Override
            public Caller caller(@Nullable TlsCredentials credentials) {
                Caller caller = real.networks().caller(credentials);
                return new Caller() {
                    @Override
                    public CompletableFuture<byte[]> call(String to, int kind, byte[] request, Duration timeout) {
                        return call(0, to, kind, request, timeout);
                    }

                    @Override
                    public CompletableFuture<byte[]> call(
                            long id, String to, int kind, byte[] request, Duration timeout) {
                        if (unreachable.contains(to)) {
                            return CompletableFuture.failedFuture(
                                    new CallException(CallException.Kind.UNREACHABLE, false, "no route"));
                        }
                        return caller.call(id, to, kind, request, timeout)
                                .thenCompose(answer -> change.apply(kind, answer));
                    }

                    @Override
                    public void close() {
                        caller.close();
                    }
                };
            }
        });
    }

    private RaftClient.Builder<String, Long> client() {
        return RaftClient.builder(Codec.utf8(), Codec.int64())
                .addresses(address)
                .requestTimeout(Cluster.PATIENCE);
    }

    private void restoreFrom(Raft<?, ?, ?> member) throws Exception {
        ByteArrayOutputStream backup = new ByteArrayOutputStream();
        member.backup(backup);
        StoppedMember.restore(new ByteArrayInputStream(backup.toByteArray()), cluster.directory("next"));
    }

    private Raft<String, Long, Journal> replaceFirst(String clusterName) throws Exception {
        cluster.stop("first");
        return cluster.start("next", builder -> builder.raftAddress(address).clusterName(clusterName));
    }

    @Test
    void noCallReachesAnotherClusterOfTheSameName() throws Exception {
        try (RaftClient<String, Long> client = client().open();
                ClusterClient operator =
                        ClusterClient.builder().addresses(address).open()) {
            client.propose("ours").join();
            Member member = operator.members().join().get(0);
            operator.backup(OutputStream.nullOutputStream());

            Raft<String, Long, Journal> other = replaceFirst("default");

            assertThatThrownBy(client.propose("stray", Duration.ofMillis(200))::join)
                    .hasCauseInstanceOf(RaftException.class);
            for (CompletableFuture<?> call :
                    List.of(operator.members(), operator.status(), operator.snapshot(member))) {
                assertThatThrownBy(call::join).hasCauseInstanceOf(IOException.class);
            }
            assertThatThrownBy(() -> operator.backup(OutputStream.nullOutputStream()))
                    .isInstanceOf(IOException.class);
            assertThat(Cluster.lines(other)).isEmpty();
        }
    }

    @Test
    void aNamedClientAcceptsOnlyThatName() {
        try (RaftClient<String, Long> right = client().clusterName("default").open();
                RaftClient<String, Long> wrong = client().clusterName("orders").open()) {
            assertThat(right.propose("one").join()).isOne();
            RaftException refusal = RaftException.of(catchThrowable(wrong.propose("two")::join));
            assertThat(refusal.kind()).isEqualTo(RaftException.Kind.REFUSED);
            assertThat(refusal).hasMessageContainingAll("clusterName", "orders", "default");
        }
    }

    @Test
    void aRestoredClusterIsFollowedButDoesNotDecideACommandInDoubt() throws Exception {
        CompletableFuture<Boolean> applied = new CompletableFuture<>();
        CompletableFuture<byte[]> lost = new CompletableFuture<>();
        World world = answering((kind, answer) -> kind == ProposeInSessionTask.RPC.number() && applied.complete(true)
                ? lost
                : CompletableFuture.completedFuture(answer));
        try (RaftClient<String, Long> client = FrameworkAccess.get().open(client(), world)) {
            ClientSession<String, Long> session = client.openSession().join();
            restoreFrom(first);
            CompletableFuture<Long> inDoubt = session.propose("old");
            applied.join();

            Raft<String, Long, Journal> restored = replaceFirst("default");
            lost.completeExceptionally(new CallException(CallException.Kind.UNREACHABLE, true, "lost"));

            assertThat(RaftException.of(catchThrowable(inDoubt::join)).certainty())
                    .isEqualTo(RaftException.Certainty.UNKNOWN);
            session.propose("new").join();
            assertThat(Cluster.lines(restored)).containsExactly("new");
        }
    }

    @Test
    void aRestoredClusterIsNotFollowedWhileAnOldMemberAnswers() throws Exception {
        cluster.start("learner", builder -> builder.join(address).learner(true));
        restoreFrom(first);
        try (ClusterClient operator = ClusterClient.open(List.of(address))) {
            assertThat(operator.members().join()).hasSize(2);
            replaceFirst("default").awaitLeader().join();
            assertThat(operator.status().join())
                    .extracting(MemberReport::isAnswered)
                    .containsExactly(false, true);

            cluster.stop("learner");
            assertThat(operator.members().join()).hasSize(1);
        }
    }

    @Test
    void aRestoredClusterIsNotFollowedAtAnAddressThatWasOnlyLearned() throws Exception {
        String given = cluster.start("learner", builder -> builder.join(address).learner(true))
                .raftAddress();
        restoreFrom(first);
        try (ClusterClient operator = ClusterClient.open(List.of(given))) {
            assertThat(operator.members().join()).hasSize(2);
            cluster.stop("learner");
            replaceFirst("default");
            assertThatThrownBy(operator.members()::join).hasCauseInstanceOf(IOException.class);
        }
    }

    @Test
    void anOlderRestoredClusterIsNotFollowed() throws Exception {
        restoreFrom(first);
        cluster.stop("first");
        Raft<String, Long, Journal> older = cluster.start("next");
        older.awaitLeader().join();
        ByteArrayOutputStream backup = new ByteArrayOutputStream();
        older.backup(backup);
        StoppedMember.restore(new ByteArrayInputStream(backup.toByteArray()), cluster.directory("newer"));
        cluster.start("newer", builder -> builder.raftAddress(address))
                .awaitLeader()
                .join();
        try (ClusterClient operator = ClusterClient.open(List.of(address, older.raftAddress()))) {
            // Only the newer one may answer first.
            cluster.stop("next");
            operator.members().join();
            cluster.stop("newer");
            cluster.start("next", builder -> builder.raftAddress(older.raftAddress()))
                    .awaitLeader()
                    .join();

            assertThatThrownBy(operator.members()::join).hasMessageContaining("older than this client's");
        }
    }

    @Test
    void aQueryThatTwoLeadersHaveLostIsNotSentToAThird() throws Exception {
        Raft<String, Long, Journal> second = cluster.start("second", builder -> builder.join(address));
        Cluster.handOver(first, first.id());
        AtomicInteger arrivals = new AtomicInteger();
        CompletableFuture<byte[]> lost =
                CompletableFuture.failedFuture(new CallException(CallException.Kind.UNREACHABLE, true, "lost"));
        World world = answering((kind, answer) -> {
            // The journal refuses queries, which shows that a leader has run one.
            if (kind != QueryTask.QUERY.number()
                    || !new String(answer, StandardCharsets.ISO_8859_1).contains("not support")) {
                return CompletableFuture.completedFuture(answer);
            }
            return arrivals.incrementAndGet() > 1
                    ? lost
                    : CompletableFuture.runAsync(() -> Cluster.handOver(first, second.id()))
                            .thenCompose(done -> lost);
        });
        try (RaftClient<String, Long> client = FrameworkAccess.get().open(client(), world)) {
            assertThat(RaftException.of(catchThrowable(client.query("fatal")::join)))
                    .hasMessageContaining("two leaders have failed");
        }
    }

    @Test
    void aQueryThatARelayHasLostCountsAsLost() throws Exception {
        Raft<String, Long, Journal> relay = cluster.start("second", builder -> builder.join(address));
        Cluster.handOver(first, first.id());
        AtomicInteger arrivals = new AtomicInteger();
        World world = answering(Set.of(address), (kind, answer) -> {
            if (kind != QueryTask.QUERY.number()) {
                return CompletableFuture.completedFuture(answer);
            }
            arrivals.incrementAndGet();
            return CompletableFuture.completedFuture(
                    LeaderTaskCodec.failure(new Failure(Failure.Kind.UNKNOWN, first.id(), "the connection has ended")));
        });
        try (RaftClient<String, Long> client = FrameworkAccess.get()
                .open(
                        RaftClient.builder(Codec.utf8(), Codec.int64())
                                .addresses(relay.raftAddress())
                                .requestTimeout(Duration.ofSeconds(30))
                                .repeatLostQueries(false),
                        world)) {
            assertThat(RaftException.of(catchThrowable(client.query("fatal")::join)))
                    .hasMessageContaining("repeatLostQueries is off");
            assertThat(arrivals).hasValue(1);
        }
    }

    @Test
    void aMemberWithoutALeaderDoesNotBindAClient() throws Exception {
        List<Member> lost = Cluster.listed(3);
        cluster.startListed(lost.get(0), lost);
        try (RaftClient<String, Long> client = RaftClient.builder(Codec.utf8(), Codec.int64())
                        .addresses(lost.get(0).address(), address)
                        .requestTimeout(Cluster.PATIENCE)
                        .open();
                ClusterClient operator = ClusterClient.open(List.of(lost.get(0).address()))) {
            assertThat(client.propose("one").join()).isOne();
            assertThat(Cluster.lines(first)).containsExactly("one");
            // An operator can still look at it.
            operator.members().join();
        }
    }

    @Test
    void aRestoredClusterOfAnotherNameIsNotFollowed() throws Exception {
        restoreFrom(cluster.start("other", builder -> builder.clusterName("other")));
        try (ClusterClient operator = ClusterClient.open(List.of(address))) {
            operator.members().join();
            replaceFirst("other");
            assertThatThrownBy(operator.members()::join).hasCauseInstanceOf(IOException.class);
        }
    }
}
