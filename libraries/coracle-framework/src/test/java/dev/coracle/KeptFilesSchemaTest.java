package dev.coracle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A release that changes the records of an {@link InPlaceStateMachine} does not reuse the previous release's files. */
@Timeout(120)
@Tag("slow")
class KeptFilesSchemaTest {
    private static final String FIRST = "long credit, long debit";
    private static final String SWAPPED = "long debit, long credit";

    /** Takes the record's fields, and whether the file and the snapshots hold that record or only the credit. */
    private static final String SOURCE = """
            import dev.coracle.*;
            import java.io.*;
            import java.nio.file.*;

            public class Account implements InPlaceStateMachine<Long, Long> {
                public record Balance(%1$s) {}

                Path file;
                long credit;
                boolean restored;

                byte[] encode(boolean asRecord) {
                    long debit = 0;
                    return asRecord
                            ? Codec.records(Balance.class).encode(new Balance(%2$s))
                            : Codec.int64().encode(credit);
                }

                long decode(boolean asRecord, byte[] bytes) {
                    return asRecord ? Codec.records(Balance.class).decode(bytes).credit() : Codec.int64().decode(bytes);
                }

                public void open(Path directory) throws IOException {
                    file = directory.resolve("balance");
                    credit = Files.exists(file) ? decode(%3$b, Files.readAllBytes(file)) : 0;
                }

                public void close() throws IOException {
                    Files.write(file, encode(%3$b));
                }

                public Long apply(Long amount) {
                    return credit += amount;
                }

                public PinnedState snapshot() {
                    byte[] bytes = encode(%4$b);
                    return out -> out.write(bytes);
                }

                public void restore(InputStream in) throws IOException {
                    restored = true;
                    credit = decode(%4$b, in.readAllBytes());
                }

                public String toString() {
                    return credit + (restored ? " restored" : "");
                }
            }
            """;

    @TempDir
    Path root;

    @Test
    void filesThatCloseHasWrittenWithOtherRecordsAreRestored() throws Exception {
        Path first = compile(FIRST, true, false);
        Path swapped = compile(SWAPPED, true, false);

        assertThat(addTen(first)).isEqualTo("10 restored");
        assertThat(addTen(first)).isEqualTo("20");
        assertThat(addTen(swapped)).isEqualTo("30 restored");
        assertThat(addTen(swapped)).isEqualTo("40");
    }

    @Test
    void aCleanRestartRefusesRecordsThatWouldMisreadTheSnapshot() throws Exception {
        Path first = compile(FIRST, false, true);
        Path swapped = compile(SWAPPED, false, true);

        assertThat(addTen(first)).isEqualTo("10 restored");
        assertThat(addTen(first)).isEqualTo("20");
        assertThatThrownBy(() -> addTen(swapped)).hasMessageContaining("Balance.debit moved");
        assertThat(addTen(first)).isEqualTo("30 restored");
    }

    @Test
    void filesThatAReceivedSnapshotHasReplacedDoNotRestrictTheNextRelease() throws Exception {
        try (var first = loader(compile(FIRST, true, false));
                var swapped = loader(compile(SWAPPED, true, false));
                var leader = member(first, "leader").start()) {
            leader.propose(10L).join();
            try (var joiner = member(first, "joiner").join(leader.raftAddress()).start()) {
                joiner.propose(10L).join();
                joiner.snapshot().join();
            }
            try (var joiner = member(swapped, "joiner").start()) {
                assertThat(joiner.propose(10L).join()).isEqualTo(30);
            }
        }
    }

    private Path compile(String fields, boolean inFile, boolean inSnapshots) throws Exception {
        Path release = Files.createTempDirectory(root, "release");
        String source = SOURCE.formatted(fields, fields.replace("long ", ""), inFile, inSnapshots);
        Path file = Files.writeString(release.resolve("Account.java"), source);
        assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, "-proc:none", file.toString()))
                .isZero();
        return release;
    }

    /** Runs a release for one command, and returns the description of its state. */
    private String addTen(Path release) throws Exception {
        try (var loader = loader(release);
                var raft = member(loader, "data").start()) {
            raft.propose(10L).join();
            return raft.read(Object::toString).join();
        }
    }

    private static URLClassLoader loader(Path release) throws Exception {
        return new URLClassLoader(new URL[] {release.toUri().toURL()});
    }

    @SuppressWarnings("unchecked")
    private RaftBuilder<Long, Long, StateMachine<Long, Long>> member(ClassLoader release, String name)
            throws Exception {
        var machine = (StateMachine<Long, Long>)
                release.loadClass("Account").getConstructor().newInstance();
        return Raft.builder(machine, Codec.int64(), Codec.int64())
                .raftAddress("127.0.0.1:0")
                .segmentBytes(64 << 10)
                .tickInterval(Duration.ofMillis(20))
                .requestTimeout(Cluster.PATIENCE)
                .dataDirectory(root.resolve(name));
    }
}
