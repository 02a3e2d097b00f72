package dev.coracle.internal.state.checkpoint;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.node.FileDisk;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The sync of a missing file fails, which shows when each file is synced. */
class BackgroundFileSyncerTest {
    @TempDir
    Path root;

    private final Queue<Runnable> tasks = new ArrayDeque<>();
    private BackgroundFileSyncer sync;

    @BeforeEach
    void create() throws Exception {
        List<CheckpointFileList.File> files = Stream.of("a", "b", "c")
                .map(name -> new CheckpointFileList.File(name, 0, 0))
                .toList();
        sync = new BackgroundFileSyncer(
                new DirectoryTree(new FileDisk(), root), new CheckpointFileList(files), tasks::add);
        Files.createFile(root.resolve("a"));
    }

    private void runTasks() {
        while (!tasks.isEmpty()) {
            assertThat(tasks).hasSize(1);
            tasks.remove().run();
        }
    }

    @Test
    void completeFilesAreSyncedOnceAndTheOthersAtTheEnd() throws Exception {
        Files.createFile(root.resolve("b"));
        sync.advanceTo(1);
        sync.advanceTo(2);
        runTasks();
        Files.delete(root.resolve("a"));
        Files.delete(root.resolve("b"));

        assertThatThrownBy(sync::finish).isInstanceOf(NoSuchFileException.class).hasMessageEndingWith("c");
    }

    @Test
    void aFailedSyncIsNotRepeated() throws Exception {
        sync.advanceTo(2);
        runTasks();
        Files.createFile(root.resolve("b"));
        Files.createFile(root.resolve("c"));

        assertThatThrownBy(sync::finish).isInstanceOf(NoSuchFileException.class).hasMessageEndingWith("b");
    }

    @Test
    void aLargeFileIsSyncedWhileItArrives() throws Exception {
        List<CheckpointFileList.File> files =
                List.of(new CheckpointFileList.File("large", 3 * BackgroundFileSyncer.MOST_BYTES, 0));
        BackgroundFileSyncer large = new BackgroundFileSyncer(
                new DirectoryTree(new FileDisk(), root), new CheckpointFileList(files), tasks::add);
        large.limitBacklog(BackgroundFileSyncer.MOST_BYTES);
        Files.createFile(root.resolve("large"));
        large.limitBacklog(BackgroundFileSyncer.MOST_BYTES + 1);
        Files.delete(root.resolve("large"));
        large.limitBacklog(2 * BackgroundFileSyncer.MOST_BYTES + 1);

        assertThatThrownBy(() -> large.limitBacklog(2 * BackgroundFileSyncer.MOST_BYTES + 2))
                .isInstanceOf(NoSuchFileException.class);
    }

    @Test
    void theWriterSyncsWhatTheWorkerDoesNotGetTo() throws Exception {
        List<CheckpointFileList.File> files = IntStream.rangeClosed(0, BackgroundFileSyncer.MOST_FILES)
                .mapToObj(number -> new CheckpointFileList.File("file" + (100 + number), 1, 0))
                .toList();
        BackgroundFileSyncer many = new BackgroundFileSyncer(
                new DirectoryTree(new FileDisk(), root), new CheckpointFileList(files), tasks::add);
        many.advanceTo(BackgroundFileSyncer.MOST_FILES);
        many.limitBacklog(0);
        many.advanceTo(BackgroundFileSyncer.MOST_FILES + 1);

        assertThatThrownBy(() -> many.limitBacklog(0)).hasMessageEndingWith("file100");
    }
}
