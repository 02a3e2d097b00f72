package dev.coracle;

import static dev.coracle.Hosts.SUM;
import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.internal.foundation.world.World;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The client sessions of a host's groups share a part of its heap. */
@Timeout(90)
@Tag("slow")
class HostSessionsTest {
    private static final int RESULT_BYTES = 60_000;

    /** The sessions get 4 MiB of it, and one group a quarter of that. */
    private static final Heap HEAP = new Heap(32 << 20, true, 0);

    private static final Codec<Long> PADDED = new Codec<>() {
        @Override
        public byte[] encode(Long value) {
            return ByteBuffer.allocate(RESULT_BYTES).putLong(value).array();
        }

        @Override
        public Long decode(byte[] bytes) {
            return ByteBuffer.wrap(bytes).getLong();
        }
    };

    private static final GroupType<Long, Long, Hosts.Sum> LARGE =
            GroupType.of("large", group -> new Hosts.Sum(), Codec.int64(), PADDED);

    private static World smallHeap() {
        World real = World.real();
        InvocationHandler small = (proxy, method, arguments) -> {
            try {
                return method.getName().equals("heap") ? HEAP : method.invoke(real.threads(), arguments);
            } catch (InvocationTargetException e) {
                throw e.getCause();
            }
        };
        Object threads =
                Proxy.newProxyInstance(World.class.getClassLoader(), new Class<?>[] {World.Threads.class}, small);
        return new World(real.clock(), real.disk(), real.random(), (World.Threads) threads, real.networks());
    }

    private static RaftException.Kind failure(ClientSession<Long, Long> session) {
        return session.propose(0L)
                .handle((result, error) -> error == null ? null : ((RaftException) error).kind())
                .join();
    }

    @Test
    void aGroupBeyondItsShareLosesItsOldestSessionsForGood(@TempDir Path directory) throws Exception {
        RaftHostBuilder builder =
                new Hosts(directory).alone(1).group("large", LARGE).group("quiet", SUM);
        List<SessionId> abandoned = new ArrayList<>();
        try (RaftHost host = builder.start(smallHeap())) {
            ClientSession<Long, Long> quiet =
                    host.client("quiet", SUM).openSession().join();
            RaftClient<Long, Long> large = host.client("large", LARGE);
            ClientSession<Long, Long> busy = large.openSession().join();
            for (long total = 1; total <= 30; total++) {
                ClientSession<Long, Long> session = large.openSession().join();
                assertThat(session.propose(1L).join()).isEqualTo(total);
                abandoned.add(session.id());
                assertThat(failure(busy)).isNull();
            }
            assertThat(failure(quiet)).isNull();
        }

        // The log says which sessions are left, whatever heap replays it.
        try (RaftHost host = builder.start()) {
            RaftClient<Long, Long> large = host.client("large", LARGE);
            assertThat(abandoned.subList(0, 10))
                    .allMatch(id -> failure(large.session(id, 2)) == RaftException.Kind.SESSION_EXPIRED);
            assertThat(abandoned.subList(20, 30)).allMatch(id -> failure(large.session(id, 2)) == null);
        }
    }
}
