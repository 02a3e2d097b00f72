package dev.coracle.commands;

import dev.coracle.node.Disk;
import dev.coracle.node.DiskFile;
import dev.coracle.node.FileDisk;
import dev.coracle.node.storage.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.List;

/**
 * Cleans up after a failed restore, leaving the target directory missing or empty as it was before. An instance must be
 * created before the restore begins.
 */
final class FailedRestoreCleanup {
    private static final String LOCK = "lock";

    /**
     * The name of the marker file whose presence prevents a member from starting with partly restored data. The cleanup
     * therefore deletes this file only after the data.
     */
    private static final String MARKER = "restoring";

    /**
     * The names of the files and directories that an interrupted restore may have created in the data directory. The
     * cleanup deletes only these, so that it never removes unrelated files.
     */
    private static final List<String> PARTS = List.of("wal", "wal.synced", "log", "snap", "checkpoints", "groups");

    private final Disk disk = new FileDisk();
    private final Path directory;
    private final boolean existed;
    private final boolean wasEmpty;

    FailedRestoreCleanup(Path directory) throws IOException {
        this.directory = directory;
        existed = Files.exists(directory);
        wasEmpty = !existed
                || (Files.isDirectory(directory)
                        && Directories.contents(disk, directory).isEmpty());
    }

    /**
     * Deletes what the failed restore wrote. Does nothing if the directory was not empty before, or if another process
     * has locked it.
     */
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
