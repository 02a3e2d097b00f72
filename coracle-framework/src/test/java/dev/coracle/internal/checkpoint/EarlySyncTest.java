package dev.coracle.internal.checkpoint;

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
class EarlySyncTest {
    @TempDir
    Path root;

    private final Queue<Runnable> tasks = new ArrayDeque<>();
    private EarlySync sync;

    @BeforeEach
    void create() throws Exception {
        List<FileList.File> files = Stream.of("a", "b", "c")
                .map(name -> new FileList.File(name, 0, 0))
                .toList();
        sync = new EarlySync(new FileTree(new FileDisk(), root), new FileList(files), tasks::add);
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
        List<FileList.File> files = List.of(new FileList.File("large", 3 * EarlySync.MOST_BYTES, 0));
        EarlySync large = new EarlySync(new FileTree(new FileDisk(), root), new FileList(files), tasks::add);
        large.limitBacklog(EarlySync.MOST_BYTES);
        Files.createFile(root.resolve("large"));
        large.limitBacklog(EarlySync.MOST_BYTES + 1);
        Files.delete(root.resolve("large"));
        large.limitBacklog(2 * EarlySync.MOST_BYTES + 1);

        assertThatThrownBy(() -> large.limitBacklog(2 * EarlySync.MOST_BYTES + 2))
                .isInstanceOf(NoSuchFileException.class);
    }

    @Test
    void theWriterSyncsWhatTheWorkerDoesNotGetTo() throws Exception {
        List<FileList.File> files = IntStream.rangeClosed(0, EarlySync.MOST_FILES)
                .mapToObj(number -> new FileList.File("file" + (100 + number), 1, 0))
                .toList();
        EarlySync many = new EarlySync(new FileTree(new FileDisk(), root), new FileList(files), tasks::add);
        many.advanceTo(EarlySync.MOST_FILES);
        many.limitBacklog(0);
        many.advanceTo(EarlySync.MOST_FILES + 1);

        assertThatThrownBy(() -> many.limitBacklog(0)).hasMessageEndingWith("file100");
    }
}
