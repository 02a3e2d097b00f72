package dev.coracle.internal.state.checkpoint;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.ClusterKind;
import dev.coracle.Codec;
import dev.coracle.Raft;
import dev.coracle.RaftBuilder;
import dev.coracle.StartException;
import dev.coracle.StateMachine;
import dev.coracle.StoppedMember;
import dev.coracle.ValueStateMachine;
import dev.coracle.testsupport.Await;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
@Timeout(180)
class ImportStateTest {
    record Total(long cents) {}

    record Renamed(String text) {}

    @TempDir
    private Path source;

    @TempDir
    private Path output;

    private Path backup;

    @BeforeEach
    void writeJournal() throws IOException {
        backup = output.resolve("import.backup");
        Files.writeString(source.resolve("count"), "1");
        Files.write(Files.createDirectory(source.resolve("segments")).resolve("0"), List.of("a", "b"));
    }

    private <S extends StateMachine<String, Long>> RaftBuilder<String, Long, S> member(S machine) {
        return Raft.builder(machine, Codec.utf8(), Codec.int64())
                .raftAddress("127.0.0.1:0")
                .dataDirectory(output.resolve("member"))
                .segmentBytes(1 << 20)
                .requestTimeout(Await.TIMEOUT);
    }

    private static <V> ValueStateMachine<String, Long, V> value(V initial, Codec<V> codec) {
        return new ValueStateMachine<>(initial, codec, (state, command) -> new ValueStateMachine.Next<>(state, 0L));
    }

    private void restore() throws Exception {
        try (InputStream in = Files.newInputStream(backup)) {
            StoppedMember.restore(in, output.resolve("member"));
        }
    }

    private void assertRefused(StateMachine<String, Long> machine, Path path, String reason) {
        assertThatThrownBy(() -> member(machine).importState(path, backup))
                .isInstanceOf(IOException.class)
                .hasMessageContainingAll(path + " cannot be imported", reason);
        assertThat(output).isEmptyDirectory();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void theClusterHasTheDataAndTheVersionsFromItsStart(boolean hasDigest) throws Exception {
        FileJournal journal = new FileJournal();
        journal.offersDigest = hasDigest;
        var builder = member(journal).clusterName("shop").applicationVersion(3);
        builder.importState(source, backup);
        try (Stream<Path> files = Files.list(output)) {
            assertThat(files).containsExactly(backup);
        }
        restore();

        assertThatThrownBy(member(new FileJournal()).clusterName("shop")::start)
                .hasMessageContaining("application version 3");
        try (var raft = builder.start()) {
            assertThat(raft.propose("c").join()).isEqualTo(3);
            assertThat(raft.reports().join().get(0).requiredLevel()).isEqualTo(11);
        }
    }

    @Test
    void aStateOnTheHeapIsReadFromAFileAndKeepsItsSchema() throws Exception {
        Codec<Total> codec = Codec.records(Total.class);
        Path file = Files.write(source.resolve("total"), codec.encode(new Total(42)));
        member(value(new Total(0), codec)).importState(file, backup);
        restore();

        assertThatThrownBy(member(value(new Renamed(""), Codec.records(Renamed.class)))::start)
                .isInstanceOf(StartException.class);
        try (var raft = member(value(new Total(0), codec)).start()) {
            assertThat(raft.read(ValueStateMachine::value).join()).isEqualTo(new Total(42));
        }
    }

    @Test
    void aSourceWithTheNameOfATemporaryBackupIsKept() throws Exception {
        Path file = Files.write(Path.of(backup + ".tmp"), Codec.int64().encode(42L));
        member(value(0L, Codec.int64())).importState(file, backup);

        assertThat(file).hasBinaryContent(Codec.int64().encode(42L));
        assertThat(backup).exists();
    }

    @Test
    void aMissingOrEmptySourceIsRefused() throws Exception {
        assertRefused(new FileJournal(), source.resolve("missing"), "does not exist");
        assertRefused(new FileJournal(), Files.createDirectory(source.resolve("empty")), "has no files");
        assertRefused(new FileJournal(), source.resolve("count"), "expects a directory");
        assertRefused(value(0L, Codec.int64()), source, "Pass a snapshot file");
    }

    @Test
    void filesThatTheStateMachineIgnoresAreRefused() {
        FileJournal journal = new FileJournal();
        assertRefused(journal, source.resolve("segments"), "found no data");
        journal.offersDigest = false;
        assertRefused(journal, source.resolve("segments"), "none of its files");
    }

    @Test
    void aFileThatRestoreIgnoresIsRefused() {
        class Stub implements StateMachine<String, Long> {
            boolean reads;

            @Override
            public Long apply(String command) {
                return 0L;
            }

            @Override
            public PinnedState snapshot() {
                return out -> out.write(1);
            }

            @Override
            public void restore(InputStream in) throws IOException {
                in.readNBytes(reads ? 1 : 0);
            }
        }
        Stub stub = new Stub();
        assertRefused(stub, source.resolve("count"), "not read it to the end");
        stub.reads = true;
        assertRefused(stub, source.resolve("count"), "found no data");
    }

    @Test
    void aCheckpointThatLosesDataIsRefused() {
        FileJournal lossy = new FileJournal() {
            @Override
            public void checkpoint(Path target) throws IOException {
                Files.writeString(Files.createDirectories(target).resolve("count"), "0");
            }
        };
        assertRefused(lossy, source, "another digest");
    }

    @Test
    void aSourceThatChangesIsRefused() {
        FileJournal racing = new FileJournal() {
            @Override
            public void copyForImport(Path from, Path to) throws Exception {
                super.copyForImport(from, to);
                Files.writeString(source.resolve("segments/1"), "c");
            }
        };
        assertRefused(racing, source, "changed during the import");
    }

    @Test
    void neitherAMembersFilesNorItsStateMachineCanBeUsed() throws Exception {
        FileJournal running = new FileJournal();
        try (var raft = member(running).dataDirectory(source.resolve("data")).start()) {
            raft.propose("x").join();
            assertRefused(new FileJournal(), source.resolve("data/state"), "belongs to a member");
            assertRefused(running, source.resolve("segments"), "member");
            assertThat(raft.read(FileJournal::lines).join()).containsExactly("x");
        }
    }

    @Test
    void theBackupMustBeNewAndOutsideTheSource() throws Exception {
        var builder = member(new FileJournal());
        assertThatThrownBy(() -> builder.importState(source, source.resolve("b")))
                .hasMessageContaining("would contain the backup");
        assertThatThrownBy(() -> builder.importState(source, source.resolve("count")))
                .isInstanceOf(FileAlreadyExistsException.class);
        assertThatThrownBy(() -> builder.kind(ClusterKind.STORE).importState(source, backup))
                .isInstanceOf(IllegalStateException.class);
    }
}
