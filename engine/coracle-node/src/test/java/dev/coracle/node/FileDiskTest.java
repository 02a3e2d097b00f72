package dev.coracle.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assumptions.assumeThat;

import dev.coracle.node.Disk.Mode;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Iterator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("jdk")
@Tag("slow")
final class FileDiskTest {
    private final Disk disk = new FileDisk();

    @TempDir
    private Path root;

    @Test
    void readsAndWritesAtAnyPosition() throws IOException {
        try (DiskFile file = disk.open(root.resolve("a"), Mode.CREATE_NEW)) {
            file.write(ByteBuffer.wrap(new byte[] {1, 2, 3}), 2);
            file.sync();

            assertThat(file.size()).isEqualTo(5);
            ByteBuffer target = ByteBuffer.allocate(8);
            assertThat(file.read(target, 1)).isEqualTo(4);
            assertThat(target.array()).startsWith(0, 1, 2, 3, 0);
            assertThat(file.read(ByteBuffer.allocate(1), 5)).isZero();
        }
    }

    @Test
    void aFailedSyncOfADirectoryNamesIt() {
        // Linux cannot sync the directories of this file system.
        Path directory = Path.of("/proc/self");
        assumeThat(directory).isDirectory();
        assertThatThrownBy(() -> disk.syncDirectory(directory))
                .hasMessageStartingWith("cannot sync the directory /proc/self: ");
    }

    @Test
    void truncateShortensAFileOrExtendsItWithZeros() throws IOException {
        try (DiskFile file = disk.open(root.resolve("a"), Mode.CREATE_NEW)) {
            file.write(ByteBuffer.wrap(new byte[] {1, 2, 3, 4}), 0);
            file.truncate(2);
            file.truncate(6);

            assertThat(root.resolve("a")).hasBinaryContent(new byte[] {1, 2, 0, 0, 0, 0});
            file.truncate(6);
            assertThat(file.size()).isEqualTo(6);
        }
    }

    @Test
    void theOpenModeDecidesWhetherAFileMustExist() throws IOException {
        Path path = root.resolve("a");
        assertThatThrownBy(() -> disk.open(path, Mode.READ)).isInstanceOf(NoSuchFileException.class);
        assertThatThrownBy(() -> disk.open(path, Mode.WRITE)).isInstanceOf(NoSuchFileException.class);
        disk.open(path, Mode.CREATE_NEW).close();
        assertThatThrownBy(() -> disk.open(path, Mode.CREATE_NEW)).isInstanceOf(FileAlreadyExistsException.class);
        Files.write(path, new byte[3]);
        disk.open(path, Mode.WRITE).close();
        assertThat(path).hasSize(3);
        disk.open(path, Mode.CREATE_OR_TRUNCATE).close();
        assertThat(path).isEmptyFile();
    }

    @Test
    void filesAreListedInOrderAndCanBeRenamed() throws IOException {
        Path directory = root.resolve("one").resolve("two");
        assertThat(disk.exists(directory)).isFalse();
        disk.createDirectories(directory);
        disk.createDirectories(directory);
        disk.open(directory.resolve("b"), Mode.CREATE_NEW).close();
        disk.open(directory.resolve("a"), Mode.CREATE_NEW).close();
        disk.rename(directory.resolve("b"), directory.resolve("c"));
        disk.syncDirectory(directory);

        assertThat(disk.exists(directory)).isTrue();
        assertThat(disk.list(directory)).containsExactly("a", "c");
        disk.rename(directory.resolve("a"), directory.resolve("c"));
        assertThat(disk.list(directory)).containsExactly("c");
        disk.delete(directory.resolve("c"));
        disk.rename(directory, root.resolve("three"));
        disk.delete(root.resolve("three"));
        assertThat(disk.list(root)).containsExactly("one");
        assertThat(disk.usableSpace(root)).isPositive();
    }

    @Test
    void newFilesAndDirectoriesAreAccessibleOnlyToTheOwner() throws IOException {
        disk.createDirectories(root.resolve("one").resolve("two"));
        Path file = root.resolve("one").resolve("a");
        disk.open(file, Mode.CREATE_OR_TRUNCATE).close();

        assertThat(permissions(root.resolve("one"))).isEqualTo("rwx------");
        assertThat(permissions(root.resolve("one").resolve("two"))).isEqualTo("rwx------");
        assertThat(permissions(file)).isEqualTo("rw-------");
    }

    private static String permissions(Path path) throws IOException {
        return PosixFilePermissions.toString(Files.getPosixFilePermissions(path));
    }

    @Test
    void aLockedFileCannotBeOpenedAgainUnderAnyName() throws IOException {
        Path path = root.resolve("a");
        DiskFile file = disk.open(path, Mode.CREATE_NEW);
        assertThat(file.tryLock()).isTrue();
        assertThat(file.tryLock()).as("a second time").isFalse();
        Path renamed = root.resolve("b");
        disk.rename(path, renamed);
        Path link = Files.createSymbolicLink(root.resolve("link"), renamed);

        for (Mode mode : new Mode[] {Mode.READ, Mode.WRITE, Mode.CREATE_OR_TRUNCATE}) {
            assertThatThrownBy(() -> disk.open(renamed, mode))
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining("b is locked by this process");
        }
        assertThatThrownBy(() -> new FileDisk().open(link, Mode.READ)).hasMessageContaining("locked by this process");
        file.close();
        file.close();
        try (DiskFile again = disk.open(renamed, Mode.WRITE)) {
            assertThat(again.tryLock()).isTrue();
        }
    }

    @Test
    void aFileThatIsOpenTwiceCannotBeLockedUntilOneIsClosed() throws IOException {
        Path path = root.resolve("a");
        try (DiskFile first = disk.open(path, Mode.CREATE_NEW)) {
            DiskFile second = disk.open(path, Mode.READ);
            assertThat(first.tryLock()).isFalse();
            second.close();
            assertThat(first.tryLock()).isTrue();
        }
    }

    @Test
    void aLeakedOpenFileDoesNotPreventLockingALaterFile() throws IOException {
        for (int i = 0; i < 20; i++) {
            Path lost = root.resolve("lost");
            disk.open(lost, Mode.CREATE_NEW);
            Files.delete(lost);
            // The collector closes the file, and the next one gets its inode.
            System.gc();
            Path next = root.resolve("next" + i);
            try (DiskFile file = disk.open(next, Mode.CREATE_NEW)) {
                assertThat(file.tryLock()).as("the lock of file %d", i).isTrue();
            }
        }
    }

    @Test
    void tryLockReturnsFalseIfOtherCodeInThisProcessHoldsTheLock() throws IOException {
        Path path = root.resolve("a");
        try (DiskFile file = disk.open(path, Mode.CREATE_NEW);
                FileChannel stranger = FileChannel.open(path, StandardOpenOption.WRITE)) {
            assertThat(stranger.tryLock()).isNotNull();
            assertThat(file.tryLock()).isFalse();
        }
    }

    @Test
    void isAtTellsWhetherAPathStillNamesTheOpenFile() throws IOException {
        Path path = root.resolve("a");
        try (DiskFile file = disk.open(path, Mode.CREATE_NEW)) {
            assertThat(file.isAt(path)).isTrue();
            Path renamed = root.resolve("b");
            disk.rename(path, renamed);
            assertThat(file.isAt(path)).as("renamed").isFalse();
            assertThat(file.isAt(renamed)).isTrue();
            disk.delete(renamed);
            assertThat(file.isAt(renamed)).as("removed").isFalse();
            Files.createFile(renamed);
            assertThat(file.isAt(renamed)).as("replaced").isFalse();
            Path loop = Files.createSymbolicLink(root.resolve("loop"), root.resolve("loop"));
            assertThat(file.isAt(loop)).as("the system refuses to tell").isTrue();
        }
    }

    @Test
    void anErrorWhileListingADirectoryIsAnIOException() {
        IOException error = new IOException("Input/output error");
        Iterator<Path> broken = new Iterator<>() {
            @Override
            public boolean hasNext() {
                throw new DirectoryIteratorException(error);
            }

            @Override
            public Path next() {
                return root;
            }
        };
        DirectoryStream<Path> children = new DirectoryStream<>() {
            @Override
            public Iterator<Path> iterator() {
                return broken;
            }

            @Override
            public void close() {}
        };
        assertThatThrownBy(() -> FileDisk.names(children)).isSameAs(error);
    }

    @Test
    void aPendingInterruptDoesNotCloseAFile() throws IOException {
        try (DiskFile file = disk.open(root.resolve("a"), Mode.CREATE_NEW)) {
            Thread.currentThread().interrupt();
            file.write(ByteBuffer.wrap(new byte[] {1, 2, 3}), 0);
            file.truncate(2);
            file.truncate(4);
            file.sync();
            disk.syncDirectory(root);
            assertThat(file.read(ByteBuffer.allocate(8), 0)).isEqualTo(4);
            assertThat(file.size()).isEqualTo(4);
            assertThat(Thread.interrupted()).as("the interrupt is given back").isTrue();
        } finally {
            Thread.interrupted();
        }
    }

    @Test
    void aFileSystemThatReportsNoSizeIsNotFull() throws IOException {
        Path countsNothing = Path.of("/proc");
        assumeThat(countsNothing).exists();
        assertThat(countsNothing.toFile().getTotalSpace()).isZero();
        assertThat(disk.usableSpace(countsNothing)).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void operationsOnMissingPathsFail() throws IOException {
        assertThatThrownBy(() -> disk.usableSpace(root.resolve("missing"))).isInstanceOf(NoSuchFileException.class);
        assertThatThrownBy(() -> disk.list(root.resolve("missing"))).isInstanceOf(NoSuchFileException.class);
        assertThatThrownBy(() -> disk.syncDirectory(root.resolve("missing"))).isInstanceOf(NoSuchFileException.class);
        assertThatThrownBy(() -> disk.delete(root.resolve("missing"))).isInstanceOf(NoSuchFileException.class);
    }
}
