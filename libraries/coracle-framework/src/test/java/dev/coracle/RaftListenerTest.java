package dev.coracle;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class RaftListenerTest {
    private final BlockingQueue<String> news = new LinkedBlockingQueue<>();

    private final class Noting implements RaftListener {
        @Override
        public void onLeadershipGained(long term) {
            news.add("gained");
            throw new IllegalStateException("a listener's failure is its own");
        }

        @Override
        public void onLeadershipLost(long term) {
            news.add("lost");
        }

        @Override
        public void onMembersChanged(List<Member> members) {
            news.add("members: " + members.size());
        }

        @Override
        public void onStopped(StopReason reason) {
            news.add("stopped: " + reason.kind());
        }
    }

    private String next() throws InterruptedException {
        return news.poll(30, TimeUnit.SECONDS);
    }

    @Test
    void hearsOfLeadershipMembersAndTheEnd() throws Exception {
        Raft<String, Long, Stock> raft = Raft.builder(new Stock(), Codec.utf8(), Codec.int64())
                .raftAddress("127.0.0.1:0")
                .inMemory()
                .listener(new Noting())
                .start();
        assertThat(raft.awaitLeader().join().id()).isEqualTo(raft.id());
        assertThat(raft.isLeader()).isTrue();
        assertThat(List.of(next(), next())).containsExactlyInAnyOrder("members: 1", "gained");
        raft.close();
        assertThat(List.of(next(), next())).containsExactly("lost", "stopped: CLOSED");
        assertThat(raft.isLeader()).isFalse();
    }

    @Test
    void aNewLeaderHasAppliedWhatWasAcknowledgedBeforeItsListenerHearsOfIt() throws Exception {
        Semaphore applying = new Semaphore(0);
        Codec<String> gated = Codec.of(Codec.utf8()::encode, bytes -> {
            applying.acquireUninterruptibly();
            return Codec.utf8().decode(bytes);
        });
        Stock behind = new Stock();
        Function<Stock, RaftBuilder<String, Long, Stock>> builder =
                stock -> Raft.builder(stock, stock == behind ? gated : Codec.utf8(), Codec.int64())
                        .raftAddress("127.0.0.1:0")
                        .inMemory()
                        .requestTimeout(Cluster.PATIENCE);
        RaftListener listener = new RaftListener() {
            @Override
            public void onLeadershipGained(long term) {
                news.add("pieces: " + behind.pieces());
            }
        };
        try (var first = builder.apply(new Stock()).start();
                var second = builder.apply(behind)
                        .join(first.raftAddress())
                        .listener(listener)
                        .start()) {
            try {
                // A member does not campaign before it has applied its own promotion, which the gate must not hold up.
                second.read(Stock::pieces).join();
                first.propose("+3").join();
                first.transferLeadership(second.id()).join();
            } finally {
                applying.release();
            }
            assertThat(next()).isEqualTo("pieces: 3");
        }
    }
}
