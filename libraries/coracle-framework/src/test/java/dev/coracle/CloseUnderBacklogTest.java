package dev.coracle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.testsupport.Await;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
@Tag("slow")
class CloseUnderBacklogTest {
    private static final int COMMANDS = 500;

    @Test
    void closeWaitsOnlyForTheRunningCall() throws Exception {
        AtomicInteger applied = new AtomicInteger();
        CompletableFuture<Boolean> mayReturn = new CompletableFuture<>();
        StateMachine<Long, Long> machine = new StateMachine<>() {
            @Override
            public Long apply(Long command) {
                applied.incrementAndGet();
                mayReturn.join();
                return command;
            }

            @Override
            public PinnedState snapshot() {
                return out -> {};
            }

            @Override
            public void restore(InputStream in) throws IOException {
                in.readAllBytes();
            }
        };
        List<CompletableFuture<Long>> results;
        try (var raft = Raft.builder(machine, Codec.int64(), Codec.int64())
                .raftAddress("127.0.0.1:0")
                .inMemory()
                .start()) {
            results = LongStream.range(0, COMMANDS).mapToObj(raft::propose).toList();
            Await.until("a backlog", () -> applied.get() == 1 && raft.status().commit() > COMMANDS);

            CompletableFuture<?> closed = CompletableFuture.runAsync(raft::close);
            Await.until("the stop", results.get(COMMANDS - 1)::isDone);
            mayReturn.complete(true);
            closed.join();
        }
        assertThat(applied).hasValue(1);
        Await.until("all results", () -> results.stream().allMatch(CompletableFuture::isDone));
    }
}
