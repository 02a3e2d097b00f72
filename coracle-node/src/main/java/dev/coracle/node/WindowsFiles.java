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
 * Renames and deletes files on Windows as other systems do. There, a deleted file may keep its name until its last handle is closed, and an
 * open file cannot be replaced. But a file that Java's channels have open can be renamed, so it is first given a name that nobody uses.
 */
final class WindowsFiles {
    private static final String DELETED = ".coracle-deleted";
    private static final AtomicLong DELETIONS = new AtomicLong();
    private static final long FIRST_PAUSE_MILLIS = 4;
    private static final long LAST_PAUSE_MILLIS = 512;

    /** A change of a directory. */
    interface Change {
        void make() throws IOException;
    }

    private WindowsFiles() {}

    /** Tells whether a path is on the file system of Windows. Linux has the view "dos" too. */
    static boolean isWindows(Path path) {
        Set<String> views = path.getFileSystem().supportedFileAttributeViews();
        return views.contains("dos") && !views.contains("posix");
    }

    /** Tells whether a name is that of a deleted file which is still open. */
    static boolean isDeleted(String name) {
        return name.endsWith(DELETED);
    }

    /** Repeats a refused change for about a second, since virus scanners and indexers open new files for a moment. */
    static void retry(Change change) throws IOException {
        for (long millis = FIRST_PAUSE_MILLIS; ; millis *= 2) {
            try {
                change.make();
                return;
            } catch (FileSystemException e) {
                // A sharing violation has no class of its own.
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
            // A process may have been killed between the two steps of a deletion.
            try (DirectoryStream<Path> children = Files.newDirectoryStream(path)) {
                FileDisk.names(children).stream()
                        .filter(WindowsFiles::isDeleted)
                        .forEach(name -> discard(path.resolve(name)));
            }
            Files.delete(path);
        }
    }

    /** Replaces a file that is open. NB: this takes two steps, between which there is no such file. */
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
            // Its name is free, and it is not listed. It goes with its last handle, or with its directory.
        }
    }
}
