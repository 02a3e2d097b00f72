package dev.coracle;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@link Raft#readAsync}. */
class SlowReadTest {
    private static final Duration LONG = Duration.ofMinutes(1);

    private final CompletableFuture<String> stage = new CompletableFuture<>();
    private Cluster cluster;
    private Raft<String, Long, Journal> raft;

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        cluster = new Cluster(directory);
        raft = cluster.start("a");
        raft.propose("one").join();
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    /** Returns a read that has started, and that finishes with {@link #stage}. */
    private CompletableFuture<String> startedRead(Consistency consistency) {
        CompletableFuture<Boolean> started = new CompletableFuture<>();
        CompletableFuture<String> read = raft.readAsync(
                consistency,
                journal -> {
                    started.complete(true);
                    return stage;
                },
                LONG);
        started.join();
        return read;
    }

    private static RaftException failureOf(CompletableFuture<?> read) {
        return read.handle((result, failure) -> RaftException.of(failure)).join();
    }

    @Test
    void commandsContinueDuringReadsOfEveryConsistency() {
        CompletableFuture<String> linearizable = startedRead(Consistency.LINEARIZABLE);
        CompletableFuture<String> lease = startedRead(Consistency.LEASE);
        CompletableFuture<String> stale = startedRead(Consistency.STALE);

        assertThat(raft.propose("two").join()).isEqualTo(2);
        assertThat(linearizable).isNotDone();
        stage.complete("result");
        assertThat(linearizable.join() + lease.join() + stale.join()).isEqualTo("result".repeat(3));
    }

    @Test
    void anExceptionOrATimeoutFailsOnlyItsRead() {
        RaftException late = failureOf(raft.readAsync(Consistency.STALE, journal -> stage, Duration.ofMillis(50)));
        assertThat(late.kind()).isEqualTo(RaftException.Kind.TIMED_OUT);
        assertThat(late.certainty()).isEqualTo(RaftException.Certainty.RETRY);
        assertThat(stage).isNotDone();

        CompletableFuture<String> read = startedRead(Consistency.LINEARIZABLE);
        IllegalStateException broken = new IllegalStateException("broken");
        stage.completeExceptionally(broken);
        assertThat(failureOf(read).kind()).isEqualTo(RaftException.Kind.APPLICATION);
        assertThat(failureOf(read).getCause()).isSameAs(broken);

        assertThat(failureOf(raft.readAsync(Consistency.STALE, journal -> null, LONG))
                        .kind())
                .isEqualTo(RaftException.Kind.APPLICATION);
        assertThat(raft.propose("two").join()).isEqualTo(2);
    }

    @Test
    void closingDoesNotWaitForAnUnfinishedRead() {
        CompletableFuture<String> read = startedRead(Consistency.LINEARIZABLE);

        cluster.stop("a");

        assertThat(failureOf(read).kind()).isEqualTo(RaftException.Kind.STOPPED);
    }
}
