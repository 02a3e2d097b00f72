package dev.coracle.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Codec;
import dev.coracle.CommandRefusedException;
import dev.coracle.QueryableStateMachine;
import dev.coracle.RaftClient;
import dev.coracle.RaftException;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests queries that a state machine answers asynchronously. */
class LateAnswerTest {
    private static final Duration LONG = Duration.ofSeconds(30);

    private final List<CompletableFuture<Long>> asked = new ArrayList<>();
    private final SimulatedCluster<Long, Long> cluster =
            new SimulatedCluster<>(1, Waiting::new, Codec.int64(), Codec.int64(), builder -> builder);
    private RaftClient<Long, Long> client;
    private Duration lastTimeLeft = Duration.ZERO;

    /** A state machine whose answers the test completes itself. */
    private final class Waiting implements QueryableStateMachine<Long, Long> {
        @Override
        public Long apply(Long command) {
            return command;
        }

        @Override
        public Long query(Long question) {
            throw new AssertionError("members call queryAsync");
        }

        @Override
        public CompletableFuture<Long> queryAsync(Long question, Duration timeLeft) {
            asked.add(new CompletableFuture<>());
            lastTimeLeft = timeLeft;
            return asked.get(asked.size() - 1);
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

    @BeforeEach
    void start() {
        for (int host = 0; host < 3; host++) {
            cluster.addHost();
        }
        for (int host = 0; host < 3; host++) {
            cluster.startFirst(host, 3);
        }
        client = cluster.openClient();
        client.propose(0L, LONG).join();
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    @Test
    void aPollIsAskedOnceHoweverLongItWaitsAndCommandsGoOn() {
        CompletableFuture<Long> poll = client.poll(1L, LONG);
        cluster.run(Duration.ofSeconds(10));
        assertThat(client.propose(2L).join()).isEqualTo(2);

        assertThat(asked).hasSize(1);
        asked.get(0).complete(7L);
        assertThat(poll.join()).isEqualTo(7);
    }

    @Test
    void aPollMovesToTheNextLeader() {
        CompletableFuture<Long> poll = client.poll(1L, LONG);
        cluster.run(Duration.ofSeconds(1));
        cluster.isolate(cluster.leader());

        assertThat(cluster.runUntil(() -> asked.size() == 2, Duration.ofSeconds(3)))
                .isTrue();
        asked.get(1).complete(7L);
        assertThat(poll.join()).isEqualTo(7);
    }

    @Test
    void anAnswerThatFailsAtItsDeadlineIsNoRefusal() {
        CompletableFuture<RaftException> late =
                client.poll(1L, Duration.ofMillis(3010)).handle((answer, failure) -> RaftException.of(failure));
        cluster.runUntil(() -> !asked.isEmpty(), LONG);
        cluster.run(lastTimeLeft);

        asked.get(0).completeExceptionally(new IllegalStateException("too late"));

        assertThat(late.join().kind()).isEqualTo(RaftException.Kind.TIMED_OUT);
    }

    @Test
    void anAnswerThatFailsOrNeverComesCostsItsRequestAlone() {
        CompletableFuture<RaftException> refused =
                client.poll(1L, LONG).handle((answer, failure) -> RaftException.of(failure));
        cluster.runUntil(() -> !asked.isEmpty(), LONG);
        asked.get(0).completeExceptionally(new CommandRefusedException("no"));
        CompletableFuture<RaftException> late =
                client.poll(1L, Duration.ofSeconds(3)).handle((answer, failure) -> RaftException.of(failure));

        assertThat(cluster.runUntilDone(late, Duration.ofSeconds(4))).isTrue();
        assertThat(refused.join()).hasRootCauseMessage("no");
        assertThat(late.join().kind()).isEqualTo(RaftException.Kind.TIMED_OUT);
        asked.forEach(answer -> answer.complete(7L));
        assertThat(client.propose(2L).join()).isEqualTo(2);
    }
}
