package dev.coracle.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Codec;
import dev.coracle.GroupType;
import dev.coracle.RaftHost;
import dev.coracle.node.StorageException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The rows that the founders load in {@code open} are the initial state of every later start and member. */
@Tag("slow")
@Timeout(120)
class InitialStateTest {
    /** Adds each command as a row, and returns the number of rows. */
    private static final class Names extends RocksDbStateMachine<String, Long> {
        private final int imported;

        Names(int imported) {
            this.imported = imported;
        }

        @Override
        public synchronized void open(Path directory) throws IOException, StorageException {
            boolean isNew;
            try (Stream<Path> files = Files.list(directory)) {
                isNew = files.findAny().isEmpty();
            }
            super.open(directory);
            for (int i = 0; isNew && i < imported; i++) {
                apply("imported " + i);
            }
        }

        @Override
        public Long apply(String name) {
            put(Table.bytes(name), new byte[0]);
            return count();
        }

        long count() {
            long[] rows = {0};
            scan(new byte[0], (key, value) -> ++rows[0] > 0);
            return rows[0];
        }
    }

    @TempDir
    private Path root;

    @Test
    void aRestartAndAJoinerGetTheFoundersRows() throws Exception {
        try (Members members = new Members(root)) {
            members.start("a", new Names(20)).propose("one").join();

            var restarted = members.start("a", new Names(3));
            var joiner = members.start("b", new Names(0), restarted);

            assertThat(restarted.read(Names::count).join()).isEqualTo(21);
            assertThat(joiner.read(Names::count).join()).isEqualTo(21);
        }
    }

    private static GroupType<String, Long, Names> type(int imported) {
        return GroupType.of("names", group -> new Names(imported), Codec.utf8(), Codec.int64());
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 20})
    void aRestartedAndAMovedReplicaGetTheFoundersRows(int imported) throws Exception {
        var founding = type(imported);
        try (RaftHost host =
                Lengths.host(root.resolve("a")).group("names", founding).start()) {
            host.client("names", founding).propose("one").join();
        }
        var later = type(3);
        try (RaftHost first =
                        Lengths.host(root.resolve("a")).group("names", later).start();
                RaftHost second = Lengths.host(root.resolve("b"))
                        .group("names", later)
                        .join(first.raftAddress())
                        .start()) {
            first.leave().join();
            assertThat(second.client("names", later).propose("two").join()).isEqualTo(imported + 2);
        }
    }
}
