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
}
