package dev.coracle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import dev.coracle.node.RaftNode;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.slf4j.LoggerFactory;

/** A state machine that does not return, on real threads. */
@Execution(ExecutionMode.CONCURRENT)
@Tag("slow")
class HangingMachineTest {
    /** Taken before any test runs: while one thread sets up logging, the others get substitutes. */
    private static final Logger NODE_LOG = (Logger) LoggerFactory.getLogger(RaftNode.class);

    private static final class Hanging implements StateMachine<Long, Long> {
        final CompletableFuture<Long> released = new CompletableFuture<>();
        final CompletableFuture<Thread> applier = new CompletableFuture<>();

        @Override
        public Long apply(Long command) {
            applier.complete(Thread.currentThread());
            return released.join();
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
    @Timeout(60)
    void aQueryThatHangsEndsByItsDeadlineAndIsReported() throws Exception {
        Hanging machine = new Hanging();
        try (var raft = Raft.builder(machine, Codec.int64(), Codec.int64())
                .raftAddress("127.0.0.1:0")
                .inMemory()
                .tickInterval(Duration.ofMillis(10))
                .start()) {
            CompletableFuture<Boolean> began = new CompletableFuture<>();
            // On a busy machine, the deadline may pass before the query begins.
            while (!began.isDone()) {
                var read = raft.read(
                        Consistency.STALE,
                        hanging -> {
                            began.complete(true);
                            return hanging.released.join();
                        },
                        Duration.ofMillis(500));
                assertThatThrownBy(read::get).hasCauseInstanceOf(RaftException.class);
            }
            while (!raft.statusAsync().get().activity().unreadyReason().contains("running a query")) {
                Thread.onSpinWait();
            }
            machine.released.complete(0L);
        }
    }

    @Test
    @Timeout(60)
    void aMachineStartsAgainOnceItsSlowSnapshotHasReturned(@TempDir Path directory) throws Exception {
        CompletableFuture<Thread> writer = new CompletableFuture<>();
        CompletableFuture<Boolean> released = new CompletableFuture<>();
        Journal journal = new Journal();
        StateMachine<String, Long> machine = new StateMachine<>() {
            @Override
            public Long apply(String line) {
                return journal.apply(line);
            }

            @Override
            public PinnedState snapshot() {
                boolean slow = !journal.lines().isEmpty();
                PinnedState pinned = journal.snapshot();
                return out -> {
                    if (slow) {
                        writer.complete(Thread.currentThread());
                        released.join();
                    }
                    pinned.writeTo(out);
                };
            }

            @Override
            public void restore(InputStream in) throws IOException {
                journal.restore(in);
            }
        };
        var builder = Raft.builder(machine, Codec.utf8(), Codec.int64())
                .raftAddress(Cluster.freeAddresses(1).get(0))
                .requestTimeout(Cluster.PATIENCE)
                .segmentBytes(64 << 10)
                .dataDirectory(directory);
        try {
            try (var raft = builder.start()) {
                raft.propose("one").join();
                var unused = raft.snapshot();
                writer.get();
            }
            assertThatThrownBy(builder::start).hasMessageContaining("has not returned yet");
        } finally {
            released.complete(true);
        }
        writer.get().join();
        try (var raft = builder.start()) {
            assertThat(raft.propose("two").join()).isEqualTo(2);
        }
    }

    @Test
    @Timeout(60)
    void aHangingMachineIsReportedAndTheMemberStillCloses() throws Exception {
        CompletableFuture<String> logged = new CompletableFuture<>();
        AppenderBase<ILoggingEvent> appender = new AppenderBase<>() {
            @Override
            protected void append(ILoggingEvent event) {
                if (event.getFormattedMessage().contains("Hanging.apply")) {
                    logged.complete(event.getFormattedMessage());
                }
            }
        };
        appender.start();
        Level before = NODE_LOG.getLevel();
        NODE_LOG.setLevel(Level.WARN);
        NODE_LOG.addAppender(appender);
        Hanging machine = new Hanging();
        var builder = Raft.builder(machine, Codec.int64(), Codec.int64())
                .raftAddress("127.0.0.1:0")
                .inMemory()
                .tickInterval(Duration.ofMillis(10));
        try {
            try (var raft = builder.start()) {
                var unused = raft.propose(1L);

                assertThat(logged.get()).containsPattern("applying entry \\d+");
                assertThat(raft.status().isReady()).isFalse();
                assertThat(raft.status().warnings()).anyMatch(text -> text.contains("state machine hangs: "));
                assertThatThrownBy(raft.propose(2L, Duration.ofMillis(50))::get)
                        .hasCauseInstanceOf(RaftException.class);
            }
            assertThatThrownBy(builder::start).hasMessageContaining("create a new instance");
            machine.released.complete(0L);
            machine.applier.get().join();
            builder.start().close();
        } finally {
            machine.released.complete(0L);
            NODE_LOG.detachAppender(appender);
            NODE_LOG.setLevel(before);
        }
    }
}
