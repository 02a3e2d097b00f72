package dev.coracle.node;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/**
 * Emulates POSIX rename and delete semantics on Windows. On Windows, a deleted file may keep its name until its last
 * handle is closed, and an open file cannot be replaced. A file opened through a Java channel can be renamed, however,
 * so this class first moves it to an unused name.
 */
final class WindowsFileOperations {
    private static final String DELETED = ".coracle-deleted";
    private static final AtomicLong DELETIONS = new AtomicLong();
    private static final long FIRST_PAUSE_MILLIS = 4;
    private static final long LAST_PAUSE_MILLIS = 512;

    /** A file system operation, such as a rename or a deletion, that can be retried. */
    interface Change {
        void make() throws IOException;
    }

    private WindowsFileOperations() {}

    /**
     * Checks whether a path is on a Windows file system. The "dos" attribute view alone is not enough, because Linux
     * supports it too.
     */
    static boolean isWindows(Path path) {
        Set<String> views = path.getFileSystem().supportedFileAttributeViews();
        return views.contains("dos") && !views.contains("posix");
    }

    /** Checks whether a file name marks a file that was deleted while it was still open. */
    static boolean isDeleted(String name) {
        return name.endsWith(DELETED);
    }

    /**
     * Runs an operation, and retries it for about a second while the file is in use. Virus scanners and indexers
     * briefly open new files.
     */
    static void retry(Change change) throws IOException {
        for (long millis = FIRST_PAUSE_MILLIS; ; millis *= 2) {
            try {
                change.make();
                return;
            } catch (FileSystemException e) {
                // The JDK reports a sharing violation as a plain FileSystemException.
                boolean inUse = e instanceof AccessDeniedException || e.getClass() == FileSystemException.class;
                if (!inUse || millis > LAST_PAUSE_MILLIS) {
                    throw e;
                }
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(millis));
            }
        }
    }

    static void delete(Path path) throws IOException {
        if (Files.isRegularFile(path, LinkOption.NOFOLLOW_LINKS)) {
            discard(moveAside(path));
            return;
        }
        try {
            Files.delete(path);
        } catch (DirectoryNotEmptyException e) {
            // Remove leftovers of a process that was killed between renaming a file and deleting it.
            try (DirectoryStream<Path> children = Files.newDirectoryStream(path)) {
                FileDisk.names(children).stream()
                        .filter(WindowsFileOperations::isDeleted)
                        .forEach(name -> discard(path.resolve(name)));
            }
            Files.delete(path);
        }
    }

    /** Replaces a file that is open. This is not atomic: the target briefly does not exist. */
    static void replaceOpen(Path from, Path to) throws IOException {
        Path aside = moveAside(to);
        try {
            Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
        } catch (IOException e) {
            Files.move(aside, to, StandardCopyOption.ATOMIC_MOVE);
            throw e;
        }
        discard(aside);
    }

    private static Path moveAside(Path file) throws IOException {
        String name = ProcessHandle.current().pid() + "-" + DELETIONS.incrementAndGet() + DELETED;
        return Files.move(file, file.resolveSibling(name), StandardCopyOption.ATOMIC_MOVE);
    }

    private static void discard(Path aside) {
        try {
            Files.delete(aside);
        } catch (IOException e) {
            // Ignore a failure to delete the renamed file. Its original name is already free, and directory listings
            // hide it. It disappears when its last handle is closed or its directory is deleted.
        }
    }
}
