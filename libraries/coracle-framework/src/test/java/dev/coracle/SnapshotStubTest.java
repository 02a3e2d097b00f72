package dev.coracle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.codec.Dialect;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A state machine whose snapshots cannot hold its state never loses its log. */
@Timeout(60)
@Tag("slow")
class SnapshotStubTest {
    private enum Restore {
        READS,
        IGNORES,
        UNSUPPORTED,
        /** Passes the trial, so that a stub can create a directory as it could in earlier releases. */
        DISCARDS
    }

    private static class Sum implements StateMachine<Long, Long> {
        private final boolean writes;
        private final Restore restore;
        long sum;

        Sum(boolean writes, Restore restore) {
            this.writes = writes;
            this.restore = restore;
        }

        @Override
        public Long apply(Long number) {
            return sum += number;
        }

        @Override
        public PinnedState snapshot() {
            long pinned = sum;
            return writes ? out -> new DataOutputStream(out).writeLong(pinned) : out -> {};
        }

        @Override
        public void restore(InputStream in) throws IOException {
            switch (restore) {
                case READS -> sum = new DataInputStream(in).readLong();
                case IGNORES -> in.close();
                case UNSUPPORTED -> throw new UnsupportedOperationException();
                case DISCARDS -> in.readAllBytes();
            }
        }
    }

    /** Has only inherited fields. */
    private static final class InPlaceStub extends Sum implements InPlaceStateMachine<Long, Long> {
        InPlaceStub() {
            super(false, Restore.IGNORES);
        }

        @Override
        public void open(Path directory) {}

        @Override
        public void close() {}
    }

    /** Keeps its sum across clean restarts, and reads its snapshots. */
    private static final class KeptSum extends Sum implements InPlaceStateMachine<Long, Long> {
        private Path file = Path.of("");

        KeptSum(boolean writes) {
            super(writes, writes ? Restore.READS : Restore.DISCARDS);
        }

        @Override
        public void open(Path directory) throws IOException {
            file = directory.resolve("sum");
            sum = Files.exists(file) ? Long.parseLong(Files.readString(file)) : 0;
        }

        @Override
        public void close() throws IOException {
            Files.writeString(file, Long.toString(sum));
        }
    }

    /** Is correct, and writes no bytes while it is empty. The number 0 empties it. */
    private static final class Numbers implements StateMachine<Long, Long> {
        private final List<Long> numbers = new ArrayList<>();

        @Override
        public Long apply(Long number) {
            if (number == 0) {
                numbers.clear();
            } else {
                numbers.add(number);
            }
            return (long) numbers.size();
        }

        @Override
        public PinnedState snapshot() {
            List<Long> pinned = List.copyOf(numbers);
            return out -> {
                for (long number : pinned) {
                    out.write((int) number);
                }
            };
        }

        @Override
        public void restore(InputStream in) throws IOException {
            numbers.clear();
            for (byte number : in.readAllBytes()) {
                numbers.add((long) number);
            }
        }
    }

    private static class Stateless implements StateMachine<Long, Long> {
        private static final long FACTOR = 2;

        transient long calls;

        @Override
        public Long apply(Long number) {
            calls++;
            return FACTOR * number;
        }

        @Override
        public PinnedState snapshot() {
            return out -> {};
        }

        @Override
        public void restore(InputStream in) {}
    }

    @TempDir
    Path root;

    private <S extends StateMachine<Long, Long>> RaftBuilder<Long, Long, S> builder(String name, S machine) {
        return Raft.builder(machine, Codec.int64(), Codec.int64())
                .raftAddress("127.0.0.1:0")
                .segmentBytes(64 << 10)
                .tickInterval(Duration.ofMillis(20))
                .requestTimeout(Cluster.PATIENCE)
                .dataDirectory(root.resolve(name));
    }

    private static void assertRefused(RaftBuilder<?, ?, ?> builder) {
        assertThatThrownBy(builder::start)
                .isInstanceOf(StartException.class)
                .hasMessageContainingAll("would lose the state", "in.readAllBytes()");
    }

    @ParameterizedTest
    @CsvSource({
        "false, IGNORES, NATIVE",
        "true, IGNORES, NATIVE",
        "false, READS, NATIVE",
        "true, UNSUPPORTED, NATIVE",
        "false, IGNORES, RAFT_RS"
    })
    void aFounderIsRefusedUntilItIsCorrected(boolean writes, Restore restore, Dialect dialect) throws Exception {
        assertRefused(builder("a", new Sum(writes, restore)).dialect(dialect));
        assertRefused(builder("a", new Sum(writes, restore)).dialect(dialect));

        try (var raft = builder("a", new Sum(true, Restore.READS)).start()) {
            assertThat(raft.propose(3L).join()).isEqualTo(3);
        }
    }

    @Test
    void foundersInPlaceAndInMemoryAreRefused() {
        assertRefused(builder("a", new InPlaceStub()));
        assertRefused(Raft.builder(new Sum(false, Restore.IGNORES), Codec.int64(), Codec.int64())
                .raftAddress("127.0.0.1:0")
                .inMemory());
    }

    @Test
    void aReplicaOfANewGroupStops() throws Exception {
        var type = GroupType.of("sums", group -> new Sum(false, Restore.IGNORES), Codec.int64(), Codec.int64());
        try (RaftHost host = RaftHost.builder()
                .raftAddress("127.0.0.1:0")
                .dataDirectory(root)
                .requestTimeout(Cluster.PATIENCE)
                .type(type)
                .start()) {
            assertThatThrownBy(() -> host.create("sum", type).join()).hasMessageContaining("would lose the state");
        }
    }

    @ParameterizedTest
    @CsvSource({"false, true", "true, true", "false, false"})
    void anExistingDirectoryKeepsItsLog(boolean writes, boolean hasSnapshot) throws Exception {
        try (var raft = builder("a", new Sum(writes, Restore.DISCARDS)).start()) {
            raft.propose(1L).join();
        }
        if (!hasSnapshot) {
            try (var snapshots = Files.list(root.resolve("a/snap"))) {
                Files.delete(snapshots.findFirst().orElseThrow());
            }
        }
        for (long sum = 2; sum <= 3; sum++) {
            try (var raft = builder("a", new Sum(writes, Restore.IGNORES)).start()) {
                assertThat(raft.propose(1L).join()).isEqualTo(sum);
                assertThatThrownBy(() -> raft.snapshot().join()).hasMessageContaining("would lose the state");
                assertThat(raft.status().warnings()).anyMatch(warning -> warning.contains("the log grows"));
            }
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aFounderWithoutSnapshotCodeIsRefused(boolean returnsNull) {
        assertRefused(builder("a", new Sum(false, Restore.IGNORES) {
            @Override
            public PinnedState snapshot() {
                if (returnsNull) {
                    return null;
                }
                throw new UnsupportedOperationException();
            }
        }));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void anEmptySnapshotOfAChangedStateFails(boolean inPlace) throws Exception {
        for (long sum = 1; sum <= 3; sum++) {
            try (var raft = builder("a", inPlace ? new KeptSum(false) : new Sum(false, Restore.DISCARDS))
                    .start()) {
                assertThat(raft.propose(1L).join()).isEqualTo(sum);
                assertThatThrownBy(() -> raft.snapshot().join()).hasMessageContaining("snapshot writes nothing");
                assertThat(raft.status().warnings()).anyMatch(warning -> warning.contains("the log grows"));
            }
        }
    }

    /** The corrected class could not read the old snapshot, so this passes only if the files are reused. */
    @Test
    void aCorrectedSnapshotSavesTheFilesOfAStub() throws Exception {
        try (var raft = builder("a", new KeptSum(false)).start()) {
            raft.propose(1L).join();
        }
        try (var raft = builder("a", new KeptSum(true)).start()) {
            raft.propose(1L).join();
            raft.snapshot().join();
        }
        Files.delete(root.resolve("a/state/work/sum"));
        try (var raft = builder("a", new KeptSum(true)).start()) {
            assertThat(raft.propose(1L).join()).isEqualTo(3);
        }
    }

    @Test
    void anEmptyStateMayHaveAnEmptySnapshot() throws Exception {
        try (var raft = builder("a", new Numbers()).start()) {
            for (List<Long> commands : List.of(List.of(1L, 0L), List.of(1L), List.of(0L))) {
                commands.forEach(command -> raft.propose(command).join());
                raft.snapshot().join();
            }
        }
    }

    @Test
    void aSnapshotWithStateIsNotIgnored() throws Exception {
        try (var raft = builder("a", new Sum(true, Restore.READS)).start()) {
            raft.propose(1L).join();
            raft.snapshot().join();
        }
        assertRefused(builder("a", new Sum(true, Restore.IGNORES)));
    }

    @ParameterizedTest
    @EnumSource(names = {"NATIVE", "RAFT_RS"})
    void aClassWithoutStateTakesSnapshotsAndIsJoined(Dialect dialect) throws Exception {
        try (var first = builder("a", new Stateless()).dialect(dialect).start();
                var second =
                        builder("b", new Stateless()).join(first.raftAddress()).start()) {
            first.propose(1L).join();
            first.snapshot().join();
            second.snapshot().join();
        }
    }

    @Test
    void aCheckpointWithoutFilesFails() throws Exception {
        class Unsaved extends Sum implements DiskStateMachine<Long, Long> {
            Unsaved() {
                super(false, Restore.IGNORES);
            }

            @Override
            public void open(Path directory) throws IOException {
                Files.writeString(directory.resolve("rows"), "row");
            }

            @Override
            public void checkpoint(Path target) throws IOException {
                Files.createDirectories(target);
            }

            @Override
            public void close() {}
        }
        for (long sum = 1; sum <= 2; sum++) {
            try (var raft = builder("a", new Unsaved()).start()) {
                assertThat(raft.propose(1L).join()).isEqualTo(sum);
                assertThatThrownBy(() -> raft.snapshot().join()).hasMessageContaining("has saved none of the files");
            }
        }
    }
}
