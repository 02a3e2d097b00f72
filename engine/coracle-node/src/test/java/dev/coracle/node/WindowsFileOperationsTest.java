package dev.coracle.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.testsupport.WindowsFileSystemExtension;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Iterator;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** {@link FileDisk} keeps its promises under the rules of Windows. */
@ExtendWith(WindowsFileSystemExtension.class)
class WindowsFileOperationsTest {
    private final Disk disk = new FileDisk();

    @TempDir
    private Path root;

    private Path write(String name) throws IOException {
        return Files.writeString(root.resolve(name), name);
    }

    private static char firstOf(DiskFile file) throws IOException {
        ByteBuffer one = ByteBuffer.allocate(1);
        file.read(one, 0);
        return (char) one.get(0);
    }

    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "Some versions refuse less")
    void theRulesRefuseWhatOtherSystemsAllow() throws IOException {
        Path folder = Files.createDirectory(root.resolve("folder"));
        Path path = write("folder/a");
        assertThatThrownBy(() -> FileChannel.open(folder)).hasMessageContaining("a directory");
        assertThatThrownBy(() -> write("host:1")).hasMessageContaining("reserved");
        assertThat(disk.attributes(path).identity()).isNull();
        try (FileChannel open = FileChannel.open(path, StandardOpenOption.WRITE)) {
            assertThat(open.tryLock()).isNotNull();
            assertThatThrownBy(() -> Files.readString(path)).hasMessageContaining("locked");
            assertThatThrownBy(() -> Files.move(write("b"), path)).hasMessageContaining("is open");
            assertThatThrownBy(() -> Files.move(folder, root.resolve("c"))).hasMessageContaining("holds an open file");
            Files.delete(path);
            assertThatThrownBy(() -> write("folder/a")).hasMessageContaining("marked for deletion");
            assertThatThrownBy(() -> Files.delete(folder)).isInstanceOf(IOException.class);
        }
        Files.delete(folder);
    }

    @Test
    void aLockFollowsARenameAndLetsToolsRead() throws IOException {
        Path renamed = root.resolve("b");
        try (DiskFile file = disk.open(write("a"), Disk.Mode.WRITE)) {
            assertThat(file.tryLock()).isTrue();
            disk.rename(root.resolve("a"), renamed);
            disk.syncDirectory(root);

            assertThat(file.isAt(renamed)).isTrue();
            assertThat(file.isAt(write("a"))).isFalse();
            assertThatThrownBy(() -> disk.open(renamed, Disk.Mode.READ)).isInstanceOf(Disk.LockedException.class);
            assertThat(renamed).hasContent("a");
        }
    }

    @Test
    void aDeletedFileFreesItsNameAndStaysReadable() throws IOException {
        try (DiskFile file = disk.open(write("a"), Disk.Mode.READ)) {
            disk.delete(root.resolve("a"));

            assertThat(disk.list(root)).isEmpty();
            assertThat(file.isAt(write("a"))).isFalse();
            assertThat(firstOf(file)).isEqualTo('a');
        }
        assertThat(root.toFile().list()).containsExactly("a");
    }

    @Test
    void anOpenFileIsReplacedOrStays() throws IOException {
        Path path = write("a");
        try (DiskFile file = disk.open(path, Disk.Mode.READ)) {
            assertThatThrownBy(() -> disk.rename(root.resolve("missing"), path))
                    .isInstanceOf(NoSuchFileException.class);
            assertThat(file.isAt(path)).isTrue();

            disk.rename(write("b"), path);
            assertThat(path).hasContent("b");
            assertThat(file.isAt(path)).isFalse();
            assertThat(firstOf(file)).isEqualTo('a');
        }
    }

    @Test
    void anInterruptedDeletionDoesNotKeepItsDirectory() throws IOException {
        Path folder = Files.createDirectory(root.resolve("folder"));
        write("folder/1-1.coracle-deleted");
        disk.delete(folder);
        assertThatThrownBy(() -> disk.syncDirectory(folder)).isInstanceOf(NoSuchFileException.class);
    }

    @Test
    void onlyAChangeOfAFileInUseIsRepeated() {
        Iterator<IOException> failures = List.<IOException>of(
                        new AccessDeniedException("a"), new FileSystemException("a"), new NoSuchFileException("a"))
                .iterator();
        assertThatThrownBy(() -> WindowsFileOperations.retry(() -> {
                    throw failures.next();
                }))
                .isInstanceOf(NoSuchFileException.class);
    }
}
