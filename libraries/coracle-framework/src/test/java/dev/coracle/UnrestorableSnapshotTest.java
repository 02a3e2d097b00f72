package dev.coracle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.node.StorageException;
import dev.coracle.testsupport.Await;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

@Tag("slow")
class UnrestorableSnapshotTest {
    /** Reads what a {@link Counter} has written. */
    private interface Restore {
        long from(DataInputStream in) throws IOException;
    }

    private static final Restore SOUND = DataInputStream::readLong;

    /** Counts commands. */
    private record Counter(Restore restore, long[] count) implements StateMachine<String, Long> {
        @Override
        public Long apply(String command) {
            return ++count[0];
        }

        @Override
        public PinnedState snapshot() {
            long pinned = count[0];
            return out -> new DataOutputStream(out).writeLong(pinned);
        }

        @Override
        public void restore(InputStream in) throws IOException {
            count[0] = restore.from(new DataInputStream(in));
        }
    }

    @TempDir
    private Path root;

    private RaftBuilder<String, Long, Counter> member(String name, Restore restore) {
        return Raft.builder(new Counter(restore, new long[1]), Codec.utf8(), Codec.int64())
                .raftAddress("127.0.0.1:0")
                .segmentBytes(64 << 10)
                .dataDirectory(root.resolve(name));
    }

    static Stream<Restore> failing() {
        return Stream.of(
                in -> {
                    throw new IllegalStateException("version 2 is not known");
                },
                in -> {
                    throw new IOException("version 2 is not known");
                },
                in -> {
                    throw new NoClassDefFoundError("version 2 is not known");
                });
    }

    @ParameterizedTest
    @MethodSource("failing")
    void theStartFailsWithWhatRestoreThrewAndCostsNothing(Restore failing) throws Exception {
        try (Raft<String, Long, Counter> raft = member("a", SOUND).start()) {
            raft.propose("one").join();
            raft.snapshot().join();
        }
        assertThatThrownBy(() -> member("a", failing).start().close())
                .isInstanceOf(StartException.class)
                .hasMessageContaining("version 2 is not known")
                .cause()
                .hasMessage("version 2 is not known");
        try (Raft<String, Long, Counter> raft = member("a", SOUND).start()) {
            assertThat(raft.propose("two").join()).isEqualTo(2);
        }
    }

    @Test
    void aFullDiskIsNotBlamedOnTheApplicationsVersion() throws Exception {
        try (Raft<String, Long, Counter> raft = member("a", SOUND).start()) {
            raft.propose("one").join();
            raft.snapshot().join();
        }
        Restore full = in -> {
            throw new IllegalStateException("the copy failed", new IOException("No space left on device"));
        };
        assertThatThrownBy(() -> member("a", full).start().close())
                .isInstanceOf(StorageException.class)
                .hasMessageContainingAll("No space left on device", "Free some disk space")
                .hasMessageNotContaining("version");
    }

    @Test
    void aMemberSaysWhyItStopsThatCannotRestoreItsLeadersSnapshot() throws Exception {
        try (Raft<String, Long, Counter> leader =
                member("a", SOUND).catchUpEntries(0).start()) {
            leader.propose("one").join();
            leader.snapshot().join();
            Await.until("the log was compacted", () -> leader.status().firstIndex() > 1);
            assertThatThrownBy(() -> member("b", in -> in.readLong() + in.readLong())
                            .join(leader.raftAddress())
                            .start()
                            .close())
                    .isInstanceOf(StartException.class)
                    .hasMessageContainingAll("the snapshot at index", "cannot be restored", "EOFException")
                    .hasRootCauseInstanceOf(EOFException.class);
        }
    }
}
