package dev.coracle.rocksdb;

import dev.coracle.Codec;
import dev.coracle.GroupType;
import dev.coracle.RaftHost;
import dev.coracle.RaftHostBuilder;
import dev.coracle.StateMachine;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;

/** Two machines that add up the lengths of their commands. The one on disk reads the snapshots of the one on the heap. */
final class Lengths {
    private Lengths() {}

    static StateMachine<String, Long> machine(boolean onDisk) {
        return onDisk ? new OnDisk() : new OnHeap();
    }

    static GroupType<String, Long, StateMachine<String, Long>> type(boolean onDisk) {
        return GroupType.of("lengths", group -> machine(onDisk), Codec.utf8(), Codec.int64());
    }

    static RaftHostBuilder host(Path directory) {
        return RaftHost.builder()
                .raftAddress("127.0.0.1:0")
                .dataDirectory(directory)
                .segmentBytes(1 << 20)
                .requestTimeout(Duration.ofSeconds(30));
    }

    private static final class OnHeap implements StateMachine<String, Long> {
        private long sum;

        @Override
        public Long apply(String text) {
            sum += text.length();
            return sum;
        }

        @Override
        public PinnedState snapshot() {
            byte[] bytes = Codec.int64().encode(sum);
            return out -> out.write(bytes);
        }

        @Override
        public void restore(InputStream in) throws IOException {
            sum = Codec.int64().decode(in.readAllBytes());
        }
    }

    private static final class OnDisk extends RocksDbStateMachine<String, Long> {
        private static final byte[] SUM = {1};

        @Override
        public Long apply(String text) {
            byte[] old = get(SUM);
            long sum = (old == null ? 0 : Codec.int64().decode(old)) + text.length();
            put(SUM, Codec.int64().encode(sum));
            return sum;
        }

        @Override
        public void restore(InputStream in) throws IOException {
            put(SUM, in.readAllBytes());
        }
    }
}
