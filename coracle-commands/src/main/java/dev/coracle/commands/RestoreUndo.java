package dev.coracle.commands;

import dev.coracle.node.Directories;
import dev.coracle.node.Disk;
import dev.coracle.node.DiskFile;
import dev.coracle.node.FileDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.List;

/** Makes a directory missing or empty again after a restore into it has failed. Created before the restore. */
final class RestoreUndo {
    private static final String LOCK = "lock";

    /** Keeps members from starting with a part of the data, and so is deleted after them. */
    private static final String MARKER = "restoring";

    /** What a restore writes before the end of its stream. Anything else was put there by somebody else. */
    private static final List<String> PARTS = List.of("wal", "wal.synced", "log", "snap", "checkpoints", "groups");

    private final Disk disk = new FileDisk();
    private final Path directory;
    private final boolean existed;
    private final boolean wasEmpty;

    RestoreUndo(Path directory) throws IOException {
        this.directory = directory;
        existed = Files.exists(directory);
        wasEmpty = !existed
                || (Files.isDirectory(directory)
                        && Directories.contents(disk, directory).isEmpty());
    }

    /** Does nothing if the directory held something before, or another process has taken it over. */
    void run() throws IOException {
        if (!wasEmpty || !isUnfinished()) {
            return;
        }
        try (DiskFile lock = disk.open(directory.resolve(LOCK), Disk.Mode.WRITE)) {
            if (!lock.tryLock() || !isUnfinished()) {
                return;
            }
            for (String name : PARTS) {
                Path part = directory.resolve(name);
                if (Files.isDirectory(part, LinkOption.NOFOLLOW_LINKS)) {
                    Directories.deleteContents(disk, part);
                }
                Files.deleteIfExists(part);
            }
            disk.syncDirectory(directory);
            disk.delete(directory.resolve(MARKER));
            disk.delete(directory.resolve(LOCK));
        }
        if (!existed && disk.list(directory).isEmpty()) {
            disk.delete(directory);
        }
    }

    private boolean isUnfinished() throws IOException {
        return disk.exists(directory.resolve(MARKER));
    }
}
