package dev.coracle.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.node.storage.Directories;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Directories that are links or mount points. */
class DirectoriesTest {
    private final Disk disk = new FileDisk();

    @TempDir
    Path root;

    /** A disk on which {@code mount} is a mount point, and that fails for good after some calls. */
    private Disk mountedAt(Path mount, int calls) {
        AtomicInteger left = new AtomicInteger(calls);
        return (Disk) Proxy.newProxyInstance(
                Disk.class.getClassLoader(), new Class<?>[] {Disk.class}, (proxy, method, arguments) -> {
                    if (left.getAndDecrement() <= 0) {
                        throw new IOException("killed");
                    }
                    if (method.getName().equals("rename") && !((Path) arguments[1]).startsWith(mount)) {
                        throw new FileSystemException("Invalid cross-device link");
                    }
                    try {
                        return method.invoke(disk, arguments);
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                });
    }

    private static Path volume(Path path) throws IOException {
        Files.createDirectories(path.resolve("lost+found"));
        Files.writeString(path.resolve("a"), "first");
        Files.writeString(Files.createDirectory(path.resolve("b")).resolve("c"), "first");
        return path;
    }

    @Test
    void theFilesOfAMountPointAreSetAsideWithinItAlsoAfterACrashAtEachCall() throws IOException {
        boolean finished = false;
        for (int calls = 0; !finished; calls++) {
            Path wal = volume(root.resolve(calls + "/wal"));
            Path target = wal.resolveSibling("wal.left-2");
            try {
                Directories.setAside(mountedAt(wal, calls), wal, target, ".left-2");
                finished = true;
            } catch (IOException killed) {
                assertThat(killed).hasMessage("killed");
                Directories.setAside(mountedAt(wal, Integer.MAX_VALUE), wal, target, ".left-2");
            }
            assertThat(disk.list(wal)).containsExactly("lost+found", "wal.left-2");
            assertThat(disk.list(wal.resolve("wal.left-2"))).containsExactly("a", "b");
            assertThat(Directories.contents(disk, wal)).isEmpty();
        }
    }

    @Test
    void filesThatWereSetAsideAreNeitherOverwrittenNorDeleted() throws IOException {
        Path wal = volume(root.resolve("wal"));
        Disk mounted = mountedAt(wal, Integer.MAX_VALUE);
        Directories.setAside(mounted, wal, root.resolve("wal.left-2"), ".left-2");
        Files.writeString(wal.resolve("a"), "second");
        Directories.setAside(mounted, wal, root.resolve("wal.left-2"), ".left-2");
        volume(wal);

        Directories.deleteContents(disk, wal);

        assertThat(disk.list(wal)).containsExactly("lost+found", "wal.left-2", "wal.left-2-2");
        assertThat(wal.resolve("wal.left-2/a")).hasContent("first");
        assertThat(wal.resolve("wal.left-2-2/a")).hasContent("second");
    }

    @Test
    void aLinkWithoutATargetIsNeitherEmptyNorCreated() throws IOException {
        Path link = Files.createSymbolicLink(root.resolve("wal"), root.resolve("unmounted"));

        for (Path path : List.of(link, link.resolve("below"))) {
            String reason = link + ": it is a symbolic link to " + root.resolve("unmounted");
            assertThatThrownBy(() -> Directories.contents(disk, path)).hasMessageStartingWith(reason);
            assertThatThrownBy(() -> disk.createDurably(path)).hasMessageStartingWith(reason);
        }
        assertThat(disk.list(root)).containsExactly("wal");
    }
}
