package dev.coracle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.RaftException.Certainty;
import dev.coracle.RaftException.Kind;
import dev.coracle.codec.Dialect;
import dev.coracle.effects.Once;
import dev.coracle.testsupport.Await;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

@Tag("slow")
@Timeout(120)
class LeaderProposerTest {
    private Cluster cluster;

    @BeforeEach
    void create(@TempDir Path directory) {
        cluster = new Cluster(directory).inMemory();
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    private static <C, R> Proposer<C, R> open(Raft<C, R, ?> raft) {
        raft.awaitLeader().join();
        return raft.asLeader(raft.term()).join();
    }

    private static RaftException assertFails(CompletableFuture<?> request, Kind kind, Certainty certainty) {
        Throwable thrown = request.handle((result, error) -> error).join();
        assertThat(thrown).isNotNull();
        RaftException failure = RaftException.of(thrown);
        assertThat(List.of(failure.kind(), failure.certainty()))
                .as("%s", failure)
                .containsExactly(kind, certainty);
        return failure;
    }

    private static void assertEnded(CompletableFuture<?> request) {
        assertThat(assertFails(request, Kind.REFUSED, Certainty.NOT_DONE)).hasMessageContaining("Call asLeader again");
    }

    @ParameterizedTest
    @EnumSource(names = {"NATIVE", "RAFT_RS"})
    void appendsInTheOrderOfTheCalls(Dialect dialect) throws Exception {
        var raft = cluster.start("a", builder -> builder.dialect(dialect));
        Proposer<String, Long> leader = open(raft);
        List<String> lines =
                IntStream.range(0, 2_000).mapToObj(i -> "line " + i).toList();

        lines.stream().map(leader::propose).toList().forEach(CompletableFuture::join);

        assertThat(Cluster.lines(raft)).isEqualTo(lines);
    }

    @Test
    void keepsTheOrderOfEachThreadBehindAVersionAndTheThrottleOfEffects() throws Exception {
        var raft = cluster.start(
                "a",
                builder -> builder.applicationVersion(9)
                        .commandVersion(line -> line.endsWith("00") ? Character.digit(line.charAt(2), 10) : 0));
        raft.propose("starts the throttle", Once.key("key")).join();
        Proposer<String, Long> leader = open(raft);

        List<CompletableFuture<List<Long>>> threads = IntStream.range(0, 4)
                .mapToObj(thread -> CompletableFuture.supplyAsync(
                        () -> IntStream.range(0, 500).mapToObj(i -> leader.propose(thread + " " + i)).toList().stream()
                                .map(CompletableFuture::join)
                                .toList(),
                        task -> new Thread(task).start()))
                .toList();

        threads.forEach(positions -> assertThat(positions.join()).hasSize(500).isSorted());
    }

    @Test
    void aCommandThatIsNotAppendedEndsTheProposerWhateverTheReason() throws Exception {
        var raft = cluster.start(
                "a",
                builder -> builder.maxEntryBytes(2_000)
                        .commandVersion(line -> line.equals("too new") ? 1 : 0)
                        .commandCheck(line -> {
                            if (line.equals("invalid")) {
                                throw new CommandRefusedException("invalid");
                            } else if (line.equals("unchecked")) {
                                throw new IllegalStateException("the check has a bug");
                            }
                        }));
        Map<String, Consumer<Proposer<String, Long>>> reasons = Map.of(
                "size", leader -> assertFails(leader.propose("x".repeat(2_001)), Kind.TOO_LARGE, Certainty.NOT_DONE),
                "check", leader -> assertFails(leader.propose("invalid"), Kind.REFUSED, Certainty.NOT_DONE),
                "bug",
                        leader -> assertThatThrownBy(
                                        () -> leader.propose("unchecked").join())
                                .hasMessageContaining("bug"),
                "version", leader -> assertFails(leader.propose("too new"), Kind.REFUSED, Certainty.RETRY),
                "codec",
                        leader -> assertThatIllegalArgumentException()
                                .isThrownBy(() -> leader.propose("\ud800").join()),
                "timeout",
                        leader -> assertThatIllegalArgumentException()
                                .isThrownBy(
                                        () -> leader.propose("x", Duration.ZERO).join()),
                "key",
                        leader -> assertThatThrownBy(
                                        () -> leader.propose("x", Once.key("k")).join())
                                .isInstanceOf(UnsupportedOperationException.class));
        List<String> expected = new ArrayList<>();

        reasons.forEach((reason, fail) -> {
            Proposer<String, Long> leader = open(raft);
            CompletableFuture<Long> before = leader.propose("before " + reason);
            fail.accept(leader);
            assertEnded(leader.propose("after " + reason));
            assertEnded(leader.propose("long after " + reason));
            expected.add("before " + reason);
            assertThat(before.join()).isEqualTo(expected.size());
        });

        assertThat(Cluster.lines(raft)).isEqualTo(expected);
    }

    @Test
    void overloadEndsTheProposerAndTheNextOneWaitsForItsCommands() throws Exception {
        CountDownLatch mayApply = new CountDownLatch(1);
        Codec<String> held = Codec.ofChecked(Codec.utf8()::encode, bytes -> {
            mayApply.await();
            return Codec.utf8().decode(bytes);
        });
        Journal journal = new Journal();
        try (var raft = Raft.builder(journal, held, Codec.int64())
                .raftAddress("127.0.0.1:0")
                .inMemory()
                .requestTimeout(Cluster.PATIENCE)
                .maxEntryBytes(10_000)
                .maxPendingBytes(25_000)
                .start()) {
            CompletableFuture<Proposer<String, Long>> next;
            try {
                Proposer<String, Long> leader = open(raft);
                var first = leader.propose("x".repeat(10_000));
                var second = leader.propose("y".repeat(10_000));
                assertFails(leader.propose("z".repeat(10_000)), Kind.OVERLOADED, Certainty.RETRY);
                assertEnded(leader.propose("small"));
                next = raft.asLeader(raft.term());
                assertThat(List.of(first, second, next)).noneMatch(CompletableFuture::isDone);
            } finally {
                mayApply.countDown();
            }

            Proposer<String, Long> successor = next.join();
            assertThat(journal.lines()).hasSize(2);
            assertThat(successor.propose("again").join()).isEqualTo(3);
        }
    }

    @Test
    void aRefusalByTheStateMachineIsAnOutcome() throws Exception {
        try (var raft = Raft.builder(new Stock(), Codec.utf8(), Codec.int64())
                .raftAddress("127.0.0.1:0")
                .inMemory()
                .requestTimeout(Cluster.PATIENCE)
                .start()) {
            Proposer<String, Long> leader = open(raft);

            assertThat(assertFails(leader.propose("-1"), Kind.REFUSED, Certainty.NOT_DONE))
                    .hasCauseInstanceOf(CommandRefusedException.class);
            assertThat(leader.propose("+2").join()).isEqualTo(2);
        }
    }

    @Test
    void onlyAProposerOfTheCurrentTermReplacesAnother() throws Exception {
        var raft = cluster.start("a");
        Proposer<String, Long> first = open(raft);

        assertFails(raft.asLeader(raft.term() - 1), Kind.NO_LEADER, Certainty.RETRY);
        assertThat(first.propose("one").join()).isEqualTo(1);
        Proposer<String, Long> second = open(raft);
        assertEnded(first.propose("stale"));
        assertThat(second.propose("two").join()).isEqualTo(2);
        raft.close();
        assertFails(second.propose("late"), Kind.STOPPED, Certainty.RETRY);
        assertFails(raft.asLeader(raft.term()), Kind.STOPPED, Certainty.RETRY);
    }

    @Test
    void aFormerLeaderForwardsNothingEvenAfterItLeadsAgain() throws Exception {
        var rafts = cluster.with(builder -> builder.electionTicks(250)).startListed(Cluster.listed(2));
        var first = rafts.get(0);
        first.campaign();
        Cluster.handOver(first, 1);
        Proposer<String, Long> old = open(first);

        Cluster.handOver(first, 2);
        Await.until(() -> first.leader().map(Member::id).orElse(0L) == 2);
        assertThat(assertFails(old.propose("forwarded"), Kind.NO_LEADER, Certainty.RETRY)
                        .leader())
                .isEqualTo(first.leader());
        assertFails(first.asLeader(first.term()), Kind.NO_LEADER, Certainty.RETRY);
        Cluster.handOver(first, 1);
        assertFails(old.propose("in a later term"), Kind.NO_LEADER, Certainty.RETRY);

        assertThat(Cluster.lines(first)).isEmpty();
    }

    interface Old {
        record Add(long count) {}
    }

    interface New {
        record Add(long count, String note) {}
    }

    private static <C> RaftBuilder<C, Long, ?> counting(Class<C> commands) {
        return Raft.builder(
                        new ValueStateMachine<C, Long, Long>(
                                0L,
                                Codec.int64(),
                                (count, command) -> new ValueStateMachine.Next<>(count + 1, count + 1)),
                        Codec.records(commands),
                        Codec.int64())
                .raftAddress("127.0.0.1:0")
                .inMemory()
                .requestTimeout(Cluster.PATIENCE);
    }

    @Test
    void aCommandThatAMemberCannotDecodeEndsTheProposer() throws Exception {
        try (var raft = counting(New.Add.class).start();
                var old = counting(Old.Add.class)
                        .join(raft.raftAddress())
                        .learner(true)
                        .start()) {
            old.awaitLeader().join();
            Await.until(
                    "the leader knows the schema",
                    () -> !raft.engine().taskContext().schemas().isOpen());
            Proposer<New.Add, Long> leader = open(raft);

            var before = leader.propose(new New.Add(1, null));
            var unknown = leader.propose(new New.Add(1, "urgent"));
            var after = leader.propose(new New.Add(1, null));

            assertThat(before.join()).isEqualTo(1);
            assertThat(assertFails(unknown, Kind.REFUSED, Certainty.RETRY)).hasMessageContaining("cannot decode");
            assertEnded(after);
        }
    }
}
