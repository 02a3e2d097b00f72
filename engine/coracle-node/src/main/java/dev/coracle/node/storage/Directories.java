package dev.coracle.node.storage;

import dev.coracle.node.Disk;
import java.io.IOException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Utilities for listing, emptying and moving a node's data directories. If a directory is a symbolic link or a mount
 * point, it stays in place and only its contents are moved. The contents always stay on the same file system, because a
 * rename cannot cross file systems.
 */
public final class Directories {
    /** The name of the recovery directory that some file systems create at their root. */
    public static final String LOST_AND_FOUND = "lost+found";

    /**
     * The name of the lock file that keeps other processes out of a node's directory. This file is used only if the
     * directory is a symbolic link or a mount point.
     */
    public static final String LOCK = ".coracle-lock";

    private static final Logger LOG = LoggerFactory.getLogger(Directories.class);

    /** Matches the names of directories that hold the old files of a member that left its cluster or was wiped. */
    private static final Pattern SET_ASIDE = Pattern.compile(".*\\.(left|wiped)-\\d+(-\\d+)?");

    private Directories() {}

    /**
     * Returns the sorted names in a directory, except {@link #LOST_AND_FOUND}, {@link #LOCK} and subdirectories that
     * {@linkplain #setAside hold old files}.
     *
     * @return an empty list if the directory does not exist
     * @throws IOException if the directory cannot be read, or is a link whose target is missing
     */
    public static List<String> contents(Disk disk, Path directory) throws IOException {
        if (!disk.exists(disk.realPath(directory))) {
            return List.of();
        }
        return disk.list(directory).stream()
                .filter(name -> !name.equals(LOST_AND_FOUND)
                        && !name.equals(LOCK)
                        && !SET_ASIDE.matcher(name).matches())
                .toList();
    }

    /**
     * Recursively deletes the {@link #contents} of a directory. Symbolic links in it are deleted without being
     * followed. Nothing is synced.
     */
    public static void deleteContents(Disk disk, Path directory) throws IOException {
        for (String name : contents(disk, directory)) {
            deleteTree(disk, directory.resolve(name));
        }
    }

    private static void deleteTree(Disk disk, Path path) throws IOException {
        try {
            disk.delete(path);
        } catch (DirectoryNotEmptyException e) {
            for (String name : disk.list(path)) {
                deleteTree(disk, path.resolve(name));
            }
            disk.delete(path);
        }
    }

    /**
     * Moves a directory out of the way by renaming it to {@code target}. If the directory is a symbolic link or a mount
     * point, it stays in place, and only its contents are {@linkplain #moveContents moved}. The caller must sync the
     * parents of both paths.
     *
     * @param target the new path, which must not exist
     * @param suffix the name suffix of the subdirectory that receives the contents if {@code target} is on another file
     *     system
     */
    public static void setAside(Disk disk, Path directory, Path target, String suffix) throws IOException {
        boolean link = disk.attributes(directory).kind() == Disk.Attributes.Kind.OTHER;
        if (link || !tryRename(disk, directory, target)) {
            moveContents(disk, directory, target, suffix);
        }
    }

    /**
     * Moves the {@link #contents} of a directory into the new directory {@code target}. If {@code target} is on another
     * file system, the contents are moved into a new subdirectory of {@code directory} instead, and its path is logged.
     * The call may be repeated after a crash. The caller must sync the parent of {@code target}.
     *
     * @param target the directory to create, which must not exist
     * @param suffix the name suffix of the fallback subdirectory, either {@code .left-N} or {@code .wiped-N}
     */
    public static void moveContents(Disk disk, Path directory, Path target, String suffix) throws IOException {
        List<String> names = contents(disk, directory);
        if (names.isEmpty()) {
            return;
        }
        Path inside = directory.resolve(directory.getFileName() + suffix);
        for (int number = 2; contents(disk, inside).stream().anyMatch(names::contains); number++) {
            inside = directory.resolve(directory.getFileName() + suffix + "-" + number);
        }
        disk.createDurably(inside);
        for (String name : names) {
            disk.rename(directory.resolve(name), inside.resolve(name));
        }
        disk.syncDirectory(inside);
        if (!tryRename(disk, inside, target)) {
            LOG.warn(
                    "the old files of {} stay on its volume, in {}; delete them when they are not needed",
                    directory,
                    inside);
        }
        disk.syncDirectory(directory);
    }

    /**
     * Renames a path, and returns false if the operating system refuses, as it does for a mount point or across file
     * systems.
     */
    public static boolean tryRename(Disk disk, Path from, Path to) throws IOException {
        try {
            disk.rename(from, to);
            return true;
        } catch (FileSystemException refused) {
            LOG.debug("{} cannot be renamed to {}", from, to, refused);
            return false;
        }
    }
}
