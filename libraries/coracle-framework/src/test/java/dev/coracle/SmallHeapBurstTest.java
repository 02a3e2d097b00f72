package dev.coracle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.testsupport.Await;
import dev.coracle.testsupport.Jvm;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** With default settings and a small heap, a burst of large commands is refused before it fills the heap. */
@Tag("slow")
class SmallHeapBurstTest {
    private static volatile CompletableFuture<Boolean> burstOver = CompletableFuture.completedFuture(true);

    /** Applies nothing during a burst, so that all admitted commands stay pending. */
    private static final class Waiting implements StateMachine<byte[], Long> {
        @Override
        public Long apply(byte[] command) {
            burstOver.join();
            return 0L;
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

    /** Runs a member and a client. The argument is a directory. */
    public static void main(String[] arguments) throws Exception {
        try (var member = Raft.builder(new Waiting(), Codec.bytes(), Codec.int64())
                        .raftAddress("127.0.0.1:0")
                        .dataDirectory(Path.of(arguments[0]))
                        .requestTimeout(Await.TIMEOUT)
                        .start();
                var client = RaftClient.builder(Codec.bytes(), Codec.int64())
                        .addresses(member.raftAddress())
                        .requestTimeout(Await.TIMEOUT)
                        .open()) {
            System.out.println("small: " + smallCommandsAfterBurst(member, client));
            System.out.println("member: " + burst(member::propose));
            System.out.println("client: " + burst(client::propose));
        }
    }

    /** The member's own commands use all of its share, and then a client sends small ones. */
    private static Set<String> smallCommandsAfterBurst(Raft<byte[], Long, ?> member, RaftClient<byte[], Long> client) {
        LongSupplier pendingBytes = () -> member.status().activity().openRequestBytes();
        client.propose(new byte[1]).join();
        burstOver = new CompletableFuture<>();
        List<CompletableFuture<String>> own = new ArrayList<>();
        for (int size = 1 << 20; size >= 256; size /= 2) {
            for (int i = 0; i < 10; i++) {
                own.add(outcomeOf(member.propose(new byte[size])));
            }
        }
        long before = pendingBytes.getAsLong();
        List<CompletableFuture<String>> outcomes = Stream.generate(() -> outcomeOf(client.propose(new byte[1000])))
                .limit(100)
                .toList();
        Await.until(() -> outcomes.stream().anyMatch(Future::isDone) || pendingBytes.getAsLong() > before + 50_000);
        endBurst(own);
        return endBurst(outcomes);
    }

    private static CompletableFuture<String> outcomeOf(CompletableFuture<Long> request) {
        return request.handle((result, error) -> error instanceof RaftException failure
                ? failure.kind().name()
                : error == null ? "APPLIED" : error.toString());
    }

    private static Set<String> burst(Function<byte[], CompletableFuture<Long>> propose) {
        propose.apply(new byte[1]).join();
        burstOver = new CompletableFuture<>();
        List<CompletableFuture<String>> outcomes = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            outcomes.add(outcomeOf(propose.apply(new byte[1 << 20])));
        }
        return endBurst(outcomes);
    }

    private static Set<String> endBurst(List<CompletableFuture<String>> outcomes) {
        burstOver.complete(true);
        return new TreeSet<>(outcomes.stream().map(CompletableFuture::join).toList());
    }

    @Test
    void eachCommandIsAppliedOrRefused(@TempDir Path directory) throws Exception {
        Process process = new ProcessBuilder(Jvm.small("-Xmx64m", "-XX:+ExitOnOutOfMemoryError")
                        .command(SmallHeapBurstTest.class, directory.toString()))
                .redirectErrorStream(true)
                .start();
        try {
            assertThat(new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
                    .contains("member: [APPLIED, OVERLOADED]", "client: [APPLIED, OVERLOADED]", "small: [APPLIED]");
        } finally {
            process.destroyForcibly();
        }
    }
}
