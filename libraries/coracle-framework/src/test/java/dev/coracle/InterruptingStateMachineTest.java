package dev.coracle;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class InterruptingStateMachineTest {
    /** Counts the commands that find their thread as it should be, and leaves it interrupted whatever it does. */
    private static final class Interrupting implements StateMachine<String, Long> {
        private long count;

        @Override
        public Long apply(String command) {
            count += Thread.currentThread().isInterrupted() ? 0 : 1;
            Thread.currentThread().interrupt();
            return count;
        }

        @Override
        public PinnedState snapshot() {
            Thread.currentThread().interrupt();
            long pinned = count;
            return out -> {
                Thread.currentThread().interrupt();
                DataOutputStream data = new DataOutputStream(out);
                data.writeLong(pinned);
                // More than a store keeps in memory.
                data.write(new byte[1 << 20]);
            };
        }

        @Override
        public void restore(InputStream in) throws IOException {
            Thread.currentThread().interrupt();
            count = new DataInputStream(in).readLong();
        }
    }

    @TempDir
    private Path directory;

    private Raft<String, Long, Interrupting> start() throws Exception {
        return Raft.builder(new Interrupting(), Codec.utf8(), Codec.int64())
                .raftAddress("127.0.0.1:0")
                .segmentBytes(64 << 10)
                .dataDirectory(directory)
                .start();
    }

    @Test
    void interruptsOfForeignCodeHurtNeitherLogNorSnapshotsNorTheNextCommand() throws Exception {
        try (Raft<String, Long, Interrupting> raft = start()) {
            CompletableFuture<Long> unused = raft.propose("one");
            assertThat(raft.propose("two").join()).isEqualTo(2);
            long first = raft.snapshot().join();
            assertThat(raft.propose("three").join()).isEqualTo(3);
            assertThat(raft.snapshot().join()).isGreaterThan(first);
        }
        try (Raft<String, Long, Interrupting> raft = start()) {
            assertThat(raft.propose("four").join()).isEqualTo(4);
        }
    }
}
