package dev.coracle.internal.foundation.application;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.Codec;
import dev.coracle.Raft;
import dev.coracle.RaftBuilder;
import dev.coracle.StartException;
import dev.coracle.StateMachine;
import dev.coracle.Stock;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
@Tag("slow")
class StateMachineInitialStateRegistryTest {
    @TempDir
    Path directory;

    private RaftBuilder<String, Long, Stock> builder(Stock stock, String name) {
        return Raft.builder(stock, Codec.utf8(), Codec.int64())
                .raftAddress("127.0.0.1:0")
                .segmentBytes(64 << 10)
                .dataDirectory(directory.resolve(name));
    }

    @Test
    void aMachineThatIsStartedAgainAppliesTheLogOnce() throws Exception {
        Stock stock = new Stock();
        RaftBuilder<String, Long, Stock> builder = builder(stock, "a");
        try (Raft<String, Long, Stock> first = builder.start()) {
            first.propose("+5").join();
        }
        assertThat(stock.pieces()).isEqualTo(5);
        try (Raft<String, Long, Stock> second = builder.start()) {
            assertThat(second.read(Stock::pieces).join()).isEqualTo(5);
            second.snapshot().join();
        }
        try (Raft<String, Long, Stock> third = builder(stock, "a").start()) {
            assertThat(third.read(Stock::pieces).join()).isEqualTo(5);
        }
        try (Raft<String, Long, Stock> elsewhere = builder(stock, "b").start()) {
            assertThat(elsewhere.read(Stock::pieces).join()).isZero();
        }
    }

    /** Programs share machines without a state. */
    @Test
    void aMachineInUseStaysAsItIs() throws Exception {
        Stock stock = new Stock();
        try (Raft<String, Long, Stock> first = builder(stock, "a").start()) {
            first.propose("+1").join();
            builder(stock, "b").start().close();
            assertThat(first.propose("+1").join()).isEqualTo(2);
        }
    }

    /** Counts commands, notes who calls, and pads its snapshots; with a negative padding it has none. */
    private static final class Padded implements StateMachine<String, Long> {
        final Set<Thread> callers = ConcurrentHashMap.newKeySet();
        private final int padding;
        private long count;

        Padded(int padding) {
            this.padding = padding;
        }

        @Override
        public Long apply(String command) {
            callers.add(Thread.currentThread());
            return ++count;
        }

        @Override
        public PinnedState snapshot() {
            callers.add(Thread.currentThread());
            assertThat(padding).isNotNegative();
            byte[] bytes =
                    ByteBuffer.allocate(Long.BYTES + padding).putLong(count).array();
            return out -> out.write(bytes);
        }

        @Override
        public void restore(InputStream in) throws IOException {
            count = ByteBuffer.wrap(in.readAllBytes()).getLong();
        }
    }

    private RaftBuilder<String, Long, Padded> builder(Padded machine) {
        return Raft.builder(machine, Codec.utf8(), Codec.int64())
                .raftAddress("127.0.0.1:0")
                .segmentBytes(64 << 10)
                .dataDirectory(directory);
    }

    @Test
    void aMachineWithoutSnapshotsRunsOnOneThreadButOnlyOnce() throws Exception {
        Padded machine = new Padded(-1);
        // With a data directory, commands would wait for the first snapshot.
        var inMemory = Raft.builder(machine, Codec.utf8(), Codec.int64())
                .raftAddress("127.0.0.1:0")
                .inMemory();
        try (Raft<String, Long, Padded> raft = inMemory.start()) {
            assertThat(raft.propose("one").join()).isEqualTo(1);
        }
        assertThat(machine.callers).hasSize(1);
        assertThatThrownBy(builder(machine)::start).hasMessageContaining("create a new instance");
    }

    @Test
    void aLargeMachineStartsAgainIfItIsUnchangedOrGetsASnapshot() throws Exception {
        Padded machine = new Padded(InitialStateMachineSnapshot.MAX_BYTES);
        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            assertThatThrownBy(builder(machine).raftAddress("127.0.0.1:" + taken.getLocalPort())::start)
                    .isInstanceOf(StartException.class);
        }
        builder(machine).start().close();
        try (Raft<String, Long, Padded> raft = builder(machine).start()) {
            raft.propose("one").join();
            raft.snapshot().join();
            raft.propose("two").join();
        }
        try (Raft<String, Long, Padded> raft = builder(machine).start()) {
            assertThat(raft.propose("three").join()).isEqualTo(3);
        }
    }
}
