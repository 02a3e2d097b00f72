package dev.coracle.internal.state.checkpoint;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import dev.coracle.Cluster;
import dev.coracle.Codec;
import dev.coracle.Raft;
import dev.coracle.RaftBuilder;
import dev.coracle.StoppedMember;
import dev.coracle.node.FileDisk;
import dev.coracle.node.StorageException;
import dev.coracle.testsupport.Await;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.AnnotatedElementContext;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.io.TempDirFactory;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Data directories that are links to new volumes, as are all of their parts. */
@Tag("slow")
class LinkedPartsTest {
    private static final List<String> PARTS = List.of("wal", "snap", "checkpoints", "state");

    @TempDir
    Path root;

    private Path volume(String member, String part) {
        return root.resolve(member + "-" + part);
    }

    private Path link(String member) throws IOException {
        Files.createDirectories(volume(member, "data").resolve("lost+found"));
        Path data = Files.createSymbolicLink(root.resolve(member), volume(member, "data"));
        for (String part : PARTS) {
            Files.createDirectories(volume(member, part).resolve("lost+found"));
            Files.createSymbolicLink(data.resolve(part), volume(member, part));
        }
        return data;
    }

    private void assertVolumesAreUsed(String member) throws IOException {
        for (String part : PARTS) {
            assertThat(root.resolve(member).resolve(part)).isSymbolicLink();
            assertThat(new FileDisk().list(volume(member, part)))
                    .as(part)
                    .contains("lost+found")
                    .anyMatch(name -> !name.equals("lost+found") && !name.equals(".coracle-lock"));
        }
    }

    private RaftBuilder<String, Long, FileJournal> builder(String member) {
        return Raft.builder(new FileJournal(), Codec.utf8(), Codec.int64())
                .raftAddress(Cluster.freeAddresses(1).get(0))
                .dataDirectory(root.resolve(member))
                .tickInterval(Duration.ofMillis(20))
                .requestTimeout(Cluster.PATIENCE)
                .segmentBytes(64 << 10);
    }

    /** Adds a line, takes a snapshot, and returns all lines. */
    private static List<String> write(Raft<String, Long, FileJournal> raft, String line) {
        raft.propose(line).join();
        List<String> lines = raft.read(journal -> List.copyOf(journal.lines)).join();
        raft.snapshot().join();
        return lines;
    }

    private List<String> startAndWrite(String member, String line) throws Exception {
        try (var raft = builder(member).start()) {
            return write(raft, line);
        }
    }

    @Test
    void aMemberStartsAndIsRecoveredAndRestoredOnTheVolumes() throws Exception {
        Path data = link("a");
        startAndWrite("a", "one");
        ByteArrayOutputStream backup = new ByteArrayOutputStream();
        try (StoppedMember stopped = StoppedMember.open(data)) {
            stopped.backup(backup);
            stopped.beginNewCluster();
        }
        assertThat(startAndWrite("a", "two")).containsExactly("one", "two");
        assertVolumesAreUsed("a");

        Path restored = link("b");
        byte[] bytes = backup.toByteArray();
        assertThatThrownBy(() -> StoppedMember.restore(new ByteArrayInputStream(bytes, 0, bytes.length - 1), restored))
                .isInstanceOf(IOException.class);
        StoppedMember.restore(new ByteArrayInputStream(bytes), restored);
        assertThat(startAndWrite("b", "three")).containsExactly("one", "three");
        assertVolumesAreUsed("b");
    }

    @ParameterizedTest
    @ValueSource(strings = {"snap", "checkpoints", "state"})
    void twoMembersCannotShareAPart(String part) throws Exception {
        link("a");
        Files.createSymbolicLink(Files.createDirectory(root.resolve("b")).resolve(part), volume("a", part));
        try (var first = builder("a").start()) {
            write(first, "one");
            assertThatThrownBy(builder("b").join(first.raftAddress())::start).hasMessageContainingAll(part, "in use");
            write(first, "two");
        }
        assertThat(startAndWrite("a", "three")).containsExactly("one", "two", "three");
    }

    @Test
    void aSnapshotThatHasOutlivedItsDirectoryIsNotFoundedOver() throws Exception {
        link("a");
        startAndWrite("a", "one");
        Files.createSymbolicLink(Files.createDirectory(root.resolve("b")).resolve("snap"), volume("a", "snap"));

        assertThatThrownBy(builder("b")::start).hasMessageContaining("there is a snapshot");
    }

    @Test
    void aStateBelowTheCheckpointsSurvivesLeaving() throws Exception {
        Path volume = Files.createDirectories(root.resolve("volume/state")).getParent();
        Path data = Files.createDirectory(root.resolve("b"));
        Files.createSymbolicLink(data.resolve("checkpoints"), volume);
        Files.createSymbolicLink(data.resolve("state"), volume.resolve("state"));
        try (var first = builder("a").start()) {
            try (var second = builder("b").join(first.raftAddress()).start()) {
                write(second, "one");
                second.leave().join();
            }
            try (var again = builder("b").join(first.raftAddress()).start()) {
                assertThat(write(again, "two")).containsExactly("one", "two");
            }
        }
    }

    @Test
    void aMemberThatLeftJoinsAgainOnTheSameVolumes() throws Exception {
        Path data = link("b");
        try (var first = builder("a").start()) {
            try (var second = builder("b").join(first.raftAddress()).start()) {
                write(second, "one");
                second.leave().join();
            }
            try (var again = builder("b").join(first.raftAddress()).start()) {
                assertThat(write(again, "two")).containsExactly("one", "two");
            }
        }
        assertVolumesAreUsed("b");
        assertThat(data.resolve("wal.left-2")).isDirectoryContaining("glob:**.wal");
    }

    @Test
    void aMachineThatLinksItsFilesWorksOnAnotherFileSystemThanItsCheckpoints(
            @TempDir(factory = SharedMemory.class) Path other) throws Exception {
        assumeFalse(new FileDisk().isSameVolume(root, other), "there is no second file system");
        Files.createSymbolicLink(Files.createDirectory(root.resolve("a")).resolve("state"), other);

        startAndWrite("a", "one");
        try (var raft = builder("a").start()) {
            write(raft, "two");
            write(raft, "three");
            Await.until("the deletion of the stage", () -> !Files.exists(other.resolve("checkpoint-2")));
        }
        assertThat(startAndWrite("a", "four")).containsExactly("one", "two", "three", "four");
    }

    /** On Linux, {@code /dev/shm} is a file system of its own. */
    static final class SharedMemory implements TempDirFactory {
        @Override
        public Path createTempDirectory(AnnotatedElementContext element, ExtensionContext extension)
                throws IOException {
            Path shared = Path.of("/dev/shm");
            return Files.isWritable(shared)
                    ? Files.createTempDirectory(shared, "junit")
                    : Files.createTempDirectory("junit");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"data", "wal", "snap", "checkpoints", "state"})
    void aMissingVolumeIsRefusedBeforeAndAfterTheFirstStart(String part) throws Exception {
        link("a");
        for (int start = 1; start <= 2; start++) {
            Path away = Files.move(volume("a", part), root.resolve("away"));
            assertThatThrownBy(builder("a")::start)
                    .isInstanceOf(StorageException.class)
                    .hasMessageContaining("symbolic link to " + volume("a", part) + ", which does not exist");
            Files.move(away, volume("a", part));
            assertThat(startAndWrite("a", "line")).hasSize(start);
        }
    }

    @Test
    void aStateThatLeadsToTheCheckpointsIsNotEmptied() throws Exception {
        Path state = link("a").resolve("state");
        startAndWrite("a", "one");
        Files.delete(state);
        Files.createSymbolicLink(state, volume("a", "checkpoints"));

        assertThatThrownBy(builder("a")::start).hasMessageContaining("Give it a directory of its own");

        Files.delete(state);
        assertThat(startAndWrite("a", "two")).containsExactly("one", "two");
    }
}
