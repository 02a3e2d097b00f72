package dev.coracle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.testsupport.Await;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An application's codecs and command checks might block, so they must not run on network threads. */
class InlineDecodingTest {
    private final Set<String> threads = ConcurrentHashMap.newKeySet();

    private byte[] recordThread(byte[] value) {
        threads.add(Thread.currentThread().getName());
        return value;
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void applicationCodeStaysOffTheNetworkThreads(boolean ownCodec) throws Exception {
        Codec<byte[]> codec = ownCodec ? Codec.of(value -> value, this::recordThread) : Codec.bytes();
        var builder = Raft.builder(new DirectMemoryTest.Echo(), codec, codec)
                .raftAddress("127.0.0.1:0")
                .inMemory();
        if (!ownCodec) {
            builder.commandCheck(this::recordThread);
        }
        try (var member = builder.start();
                var client = RaftClient.builder(codec, codec)
                        .addresses(member.raftAddress())
                        .requestTimeout(Await.TIMEOUT)
                        .open()) {
            for (int i = 0; i < 3; i++) {
                assertThat(client.propose(new byte[1]).get()).hasSize(1);
            }
        }
        assertThat(threads).isNotEmpty().noneMatch(name -> name.startsWith("coracle-net"));
    }
}
