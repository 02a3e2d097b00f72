package dev.coracle.rocksdb;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.Raft;
import dev.coracle.StateMachine;
import dev.coracle.StateMachine.PinnedState;
import dev.coracle.StoppedMember;
import dev.coracle.Verification;
import dev.coracle.testsupport.Await;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.Options;

/** The machine alone, and in real members. */
@Tag("slow")
@Tag("jdk")
class RocksDbStateMachineTest {

    @TempDir
    private Path root;

    private final Words words = new Words();
    private Members members;

    @BeforeEach
    void open() throws Exception {
        members = new Members(root);
        words.open(Files.createDirectory(root.resolve("state")));
    }

    @AfterEach
    void close() {
        members.close();
        words.close();
    }

    @Test
    void aCheckpointHasWhatWasAppliedAndNothingLater() throws Exception {
        List.of("a", "b", "c", "d").forEach(words::apply);
        words.delete(bytes("a"));
        words.write(batch -> batch.deleteRange(bytes("c"), bytes("d")));
        words.checkpoint(root.resolve("checkpoint"));
        words.apply("e");
        words.close();

        words.open(root.resolve("checkpoint"));
        assertThat(words.all()).containsExactly("b", "d");
        assertThat(words.get(bytes("b"))).isEqualTo(bytes("b"));
        assertThat(words.get(bytes("a"))).isNull();
    }

    @Test
    void tablesAndBlobsAreLinkedAndClosingWritesNone() throws Exception {
        words.apply("a");
        words.checkpoint(root.resolve("checkpoint"));
        words.apply("b");
        words.close();

        try (var files = Files.list(root.resolve("state"))) {
            assertThat(files.filter(file -> words.neverChanges(file.toString())))
                    .hasSize(2)
                    .allSatisfy(file -> assertThat(Files.isSameFile(
                                    file, root.resolve("checkpoint").resolve(file.getFileName())))
                            .isTrue());
        }
    }

    @Test
    void aDigestIsOfTheMomentOfItsPinAndNotOfTheFiles() throws Exception {
        words.apply("a");
        PinnedState early = words.digest().orElseThrow();
        words.apply("b");
        byte[] withBoth = written(words.digest().orElseThrow());
        words.checkpoint(root.resolve("checkpoint"));
        words.delete(bytes("b"));

        assertThat(written(early))
                .isEqualTo(written(words.digest().orElseThrow()))
                .isNotEqualTo(withBoth);
    }

    @Test
    void callsAfterClosingThrow() {
        PinnedState pinned = words.digest().orElseThrow();
        words.close();

        assertThatThrownBy(() -> words.apply("a")).hasMessageContaining("is not open");
        assertThatThrownBy(() -> words.get(bytes("a"))).hasMessageContaining("is not open");
        assertThatThrownBy(words::all).hasMessageContaining("is not open");
        assertThatThrownBy(words::digest).hasMessageContaining("is not open");
        assertThatThrownBy(() -> written(pinned)).hasMessageContaining("was closed");
    }

    @Test
    void aFamilyThatWasCreatedDirectlyIsRefused() throws Exception {
        words.db().createColumnFamily(new ColumnFamilyDescriptor(bytes("more"))).close();

        assertThatThrownBy(() -> words.checkpoint(root.resolve("checkpoint"))).hasMessageContaining("families [more]");
        assertThatThrownBy(() -> written(words.digest().orElseThrow())).hasMessageContaining("families [more]");
    }

    @Test
    void aFailedDiskIsNotBlamedOnTheCommand() throws Exception {
        words.apply("a");
        // Directories take the names of the next tables.
        for (int number = 1; number < 50; number++) {
            Files.createDirectory(root.resolve("state").resolve("%06d.sst".formatted(number)));
        }

        assertThatThrownBy(() -> words.checkpoint(root.resolve("checkpoint"))).hasMessageContaining("Check the disk");
        assertThatThrownBy(() -> words.apply("b"))
                .isInstanceOf(UncheckedIOException.class)
                .hasMessageContaining("Check the disk");
    }

    @Test
    void filesWithoutADatabaseAreNotTakenForAnEmptyOne() throws Exception {
        words.close();
        Files.delete(root.resolve("state/CURRENT"));

        assertThatThrownBy(() -> words.open(root.resolve("state"))).hasMessageContaining("CURRENT");
    }

    @Test
    void theStateSurvivesARestartATransferAndABackup() throws Exception {
        var first = members.start("a", new Words());
        propose(first, "a", "b", "c");
        first.snapshot().get();
        propose(first, "d");

        first = members.start("a", new Words());
        assertThat(first.read(Words::all).get()).containsExactly("a", "b", "c", "d");

        var second = members.start("b", new Words(), first);
        propose(second, "e");
        assertThat(second.read(Words::all).get()).containsExactly("a", "b", "c", "d", "e");
        assertThat(root.resolve("b/checkpoints")).isNotEmptyDirectory();

        ByteArrayOutputStream backup = new ByteArrayOutputStream();
        second.backup(backup);
        StoppedMember.restore(new ByteArrayInputStream(backup.toByteArray()), root.resolve("c"));
        assertThat(members.start("c", new Words()).read(Words::all).get()).containsExactly("a", "b", "c", "d", "e");
    }

    @Test
    void verifyComparesTheRows() throws Exception {
        var first = members.start("a", new Words());
        var second = members.start("b", new Words(), first);
        propose(first, "a");
        first.snapshot().get();
        Verification equal = first.verify(Await.TIMEOUT).get();
        assertThat(equal.digests()).hasSize(2);
        assertThat(equal.differing()).isEmpty();
        assertThat(equal.problems()).isEmpty();

        second.read(state -> state.apply("only here")).get();
        assertThat(first.verify(Await.TIMEOUT).get().differing()).isNotEmpty();
    }

    @Test
    void aClusterMovesFromTheHeapOneMemberAtATime() throws Exception {
        var first = members.start("a", new HeapWords());
        propose(first, "a", "b");
        first.snapshot().get();
        var second = members.start("b", new HeapWords(), first);

        var firstOnDisk = members.start("a", new MovedWords());
        propose(second, "c", "d");
        firstOnDisk.snapshot().get();
        ByteArrayOutputStream backup = new ByteArrayOutputStream();
        firstOnDisk.backup(backup);
        StoppedMember.restore(new ByteArrayInputStream(backup.toByteArray()), root.resolve("old"));
        assertThat(members.start("old", new HeapWords())
                        .read(heap -> List.copyOf(heap.all))
                        .get())
                .containsExactly("a", "b", "c", "d");

        var secondOnDisk = members.start("b", new MovedWords());
        // Checkpoints begin once the members have heard of each other.
        do {
            propose(firstOnDisk, "e");
            secondOnDisk.snapshot().get();
        } while (!hasCheckpoint("b"));
        assertThat(members.start("b", new Words()).read(Words::all).get()).containsExactly("a", "b", "c", "d", "e");
    }

    private boolean hasCheckpoint(String member) {
        String[] names = root.resolve(member).resolve("checkpoints").toFile().list();
        return names != null && names.length > 0;
    }

    private static void propose(Raft<String, Long, ?> raft, String... commands) throws Exception {
        for (String command : commands) {
            raft.propose(command).get();
        }
    }

    private static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }

    private static byte[] written(PinnedState state) throws IOException {
        try (state) {
            ByteArrayOutputStream out = new ByteArrayOutputStream();
            state.writeTo(out);
            return out.toByteArray();
        }
    }

    /** A set of words. */
    private static class Words extends RocksDbStateMachine<String, Long> {
        @Override
        protected void configure(Options options) {
            options.setEnableBlobFiles(true);
        }

        @Override
        public Long apply(String word) {
            put(bytes(word), bytes(word));
            return 0L;
        }

        List<String> all() {
            List<String> all = new ArrayList<>();
            scan(new byte[0], (key, value) -> all.add(new String(value, UTF_8)));
            return all;
        }
    }

    /** A variant of {@link Words} that writes and reads the snapshot format of {@link HeapWords}. */
    private static final class MovedWords extends Words {
        @Override
        public PinnedState snapshot() {
            return pin((rows, out) -> {
                for (; rows.isValid(); rows.next()) {
                    out.write(rows.key());
                    out.write('\n');
                }
            });
        }

        @Override
        public void restore(InputStream in) throws IOException {
            new String(in.readAllBytes(), UTF_8).lines().forEach(this::apply);
        }
    }

    private static final class HeapWords implements StateMachine<String, Long> {
        final TreeSet<String> all = new TreeSet<>();

        @Override
        public Long apply(String word) {
            all.add(word);
            return 0L;
        }

        @Override
        public PinnedState snapshot() {
            byte[] lines = bytes(String.join("\n", all));
            return out -> out.write(lines);
        }

        @Override
        public void restore(InputStream in) throws IOException {
            all.clear();
            new String(in.readAllBytes(), UTF_8).lines().forEach(all::add);
        }
    }
}
