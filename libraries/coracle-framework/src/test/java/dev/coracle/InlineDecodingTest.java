package dev.coracle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.testsupport.Await;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** An application's code might block, so it must not run on network threads. */
class InlineDecodingTest {
    private static final Set<String> THREADS = ConcurrentHashMap.newKeySet();

    record Validated(int value) {
        Validated {
            recordThread(value);
        }
    }

    private static <T> T recordThread(T value) {
        THREADS.add(Thread.currentThread().getName());
        return value;
    }

    @Test
    void codec() throws Exception {
        assertOffNetworkThreads(
                Codec.<byte[]>of(value -> value, InlineDecodingTest::recordThread), new byte[1], builder -> {});
    }

    @Test
    void recordConstructor() throws Exception {
        assertOffNetworkThreads(Codec.records(Validated.class), new Validated(1), builder -> {});
    }

    @Test
    void commandCheck() throws Exception {
        assertOffNetworkThreads(Codec.int64(), 1L, builder -> builder.commandCheck(InlineDecodingTest::recordThread));
    }

    @Test
    void commandVersion() throws Exception {
        assertOffNetworkThreads(Codec.int64(), 1L, builder -> builder.commandVersion(command -> recordThread(0)));
    }

    @Test
    void addsNoEffects() throws Exception {
        assertOffNetworkThreads(Codec.int64(), 1L, builder -> builder.addsNoEffects(command -> recordThread(false)));
    }

    private static <T> void assertOffNetworkThreads(Codec<T> codec, T command, Consumer<RaftBuilder<T, T, ?>> settings)
            throws Exception {
        THREADS.clear();
        var builder = Raft.builder(new Echo<T>(), codec, codec)
                .raftAddress("127.0.0.1:0")
                .inMemory();
        settings.accept(builder);
        try (var member = builder.start();
                var client = RaftClient.builder(codec, codec)
                        .addresses(member.raftAddress())
                        .requestTimeout(Await.TIMEOUT)
                        .open()) {
            for (int i = 0; i < 3; i++) {
                assertThat(client.propose(command).get()).isEqualTo(command);
            }
        }
        assertThat(THREADS).isNotEmpty().noneMatch(name -> name.startsWith("coracle-net"));
    }
}
