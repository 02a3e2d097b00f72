package dev.coracle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.coracle.testsupport.Await;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Requests whose application code hangs or throws on every member that runs it, on real threads. */
@Timeout(120)
@Execution(ExecutionMode.CONCURRENT)
@Tag("slow")
class HarmfulRequestsTest {
    private static final long HARMFUL = -1;

    private final List<Raft<Long, Long, Machine>> members = new ArrayList<>();
    private final AtomicInteger hung = new AtomicInteger();
    private final CompletableFuture<Boolean> released = new CompletableFuture<>();

    /** The step of a snapshot that fails, and how. */
    private volatile String failingStep = "";

    private volatile Runnable failure = this::hang;

    private final class Machine implements QueryableStateMachine<Long, Long> {
        @Override
        public Long apply(Long command) {
            return command;
        }

        @Override
        public Long query(Long question) {
            if (question == HARMFUL) {
                hang();
            }
            return question;
        }

        @Override
        public PinnedState snapshot() {
            step("snapshot");
            return new PinnedState() {
                @Override
                public void writeTo(OutputStream out) {
                    step("writeTo");
                }

                @Override
                public void close() {
                    step("close");
                }
            };
        }

        @Override
        public void restore(InputStream in) throws IOException {
            in.readAllBytes();
        }
    }

    private void step(String name) {
        if (name.equals(failingStep)) {
            failure.run();
        }
    }

    private void hang() {
        hung.incrementAndGet();
        released.join();
    }

    private List<String> start(int count) throws Exception {
        List<Member> listed = Cluster.listed(count);
        for (Member member : listed) {
            members.add(Raft.builder(new Machine(), Codec.int64(), Codec.int64())
                    .raftAddress(member.address())
                    .members(listed)
                    .inMemory()
                    .tickInterval(Duration.ofMillis(40))
                    .requestTimeout(Cluster.PATIENCE)
                    .commandCheck(command -> step(command == HARMFUL ? "check" : "other check"))
                    .start());
        }
        members.forEach(member -> member.read(machine -> true).join());
        return listed.stream().map(Member::address).toList();
    }

    private static RaftClient<Long, Long> client(List<String> addresses) {
        return RaftClient.builder(Codec.int64(), Codec.int64())
                .addresses(addresses)
                .requestTimeout(Cluster.PATIENCE)
                .open();
    }

    @AfterEach
    void close() {
        released.complete(true);
        members.forEach(Raft::close);
    }

    @Test
    void aQueryThatHangsIsRefusedAndThoseBehindItAreRepeated() throws Exception {
        try (RaftClient<Long, Long> client = client(start(3))) {
            CompletableFuture<Long> harmful = client.query(HARMFUL);
            Await.until("the query runs", () -> hung.get() > 0);
            CompletableFuture<Long> behind = client.query(1L);

            RaftException refusal = RaftException.of(catchThrowable(harmful::join));

            assertThat(refusal.certainty()).isEqualTo(RaftException.Certainty.NOT_DONE);
            assertThat(refusal).hasMessageContaining("is not repeated");
            assertThat(behind.join()).isOne();
            assertThat(client.openSession().join().propose(2L).join()).isEqualTo(2);
            assertThat(hung).hasValue(1);
        }
    }

    @Test
    void aSlowQueryIsAnsweredByALeaderThatStays() throws Exception {
        try (RaftClient<Long, Long> client = client(start(1))) {
            CompletableFuture<Long> slow = client.query(HARMFUL);
            Await.until(
                    "the member reports it",
                    () -> members.get(0).status().warnings().stream()
                            .anyMatch(text -> text.contains("running a query")));
            released.complete(true);

            assertThat(slow.join()).isEqualTo(HARMFUL);
            assertThat(hung).hasValue(1);
        }
    }

    @Test
    void aSessionCommandWhoseCheckHangsIsNotRelayedThroughTheOthers() throws Exception {
        try (RaftClient<Long, Long> client = client(start(3))) {
            ClientSession<Long, Long> session = client.openSession().join();
            failingStep = "check";

            RaftException refusal = RaftException.of(catchThrowable(session.propose(HARMFUL)::join));

            assertThat(refusal).hasMessageContaining("did not return in time");
            assertThat(session.propose(2L).join()).isEqualTo(2);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"snapshot", "writeTo"})
    void anErrorOfASnapshotCostsThatSnapshot(String step) throws Exception {
        try (ClusterClient operator = ClusterClient.open(start(3))) {
            failure = () -> {
                throw new OutOfMemoryError("no room for a copy");
            };
            failingStep = step;

            assertThatThrownBy(() -> operator.backup(OutputStream.nullOutputStream()))
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining("no room for a copy");

            assertThat(members).noneMatch(member -> member.stopped().isDone());
            Raft<Long, Long, Machine> asked = members.get(0);
            assertThat(asked.status().warnings()).anyMatch(text -> text.contains("no room for a copy"));
            // An error while closing costs nothing.
            failingStep = "close";
            asked.snapshot().join();
            assertThat(asked.status().warnings()).noneMatch(text -> text.contains("no room for a copy"));
        }
    }

    @Test
    void aBackupIsNotTakenElsewhereAfterItsMemberHasStopped() throws Exception {
        try (ClusterClient operator = ClusterClient.open(start(3))) {
            failure = () -> {
                // As a member of an older version does when its snapshot throws.
                hung.incrementAndGet();
                String thread = Thread.currentThread().getName();
                Raft<?, ?, ?> own = members.stream()
                        .filter(member -> thread.startsWith("coracle-" + member.id() + "-"))
                        .findFirst()
                        .orElseThrow();
                CompletableFuture.runAsync(own::close);
                released.join();
            };
            failingStep = "snapshot";

            assertThatThrownBy(() -> operator.backup(OutputStream.nullOutputStream()))
                    .hasMessageContaining("No other member is asked");

            assertThat(hung).hasValue(1);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"snapshot", "writeTo"})
    void repeatedCallsOfAnOperatorHangOneMemberAtMost(String step) throws Exception {
        try (ClusterClient operator = ClusterClient.builder()
                .addresses(start(3))
                .requestTimeout(Duration.ofSeconds(4))
                .open()) {
            failingStep = step;

            assertThat(operator.verify(Duration.ofSeconds(6)).join().problems())
                    .allMatch(text -> text.contains("has not returned"));
            assertThat(operator.verify(Duration.ofSeconds(6)).join().problems())
                    .allMatch(text -> text.contains("hangs while capturing a snapshot"));
            assertThatThrownBy(() -> operator.backup(OutputStream.nullOutputStream()))
                    .hasMessageContaining("hangs while capturing a snapshot");
        }
        assertThat(hung).hasValue(1);
    }
}
