package dev.coracle.node;

import java.io.IOException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lists, empties and sets aside the directories of a node. Each may be a symbolic link or a mount point. Such a directory
 * must stay in its place, and its files cannot be renamed to another file system.
 */
public final class Directories {
    /** The directory that some file systems have at their root. */
    public static final String LOST_AND_FOUND = "lost+found";

    /** The file by which a node keeps others out of a directory that is a link or a mount point. */
    public static final String LOCK = ".coracle-lock";

    private static final Logger LOG = LoggerFactory.getLogger(Directories.class);

    /** The files of a member that left, or of one that was wiped. */
    private static final Pattern SET_ASIDE = Pattern.compile(".*\\.(left|wiped)-\\d+(-\\d+)?");

    private Directories() {}

    /**
     * The sorted names in a directory, without {@link #LOST_AND_FOUND}, {@link #LOCK} and what was {@linkplain #setAside set aside} in it.
     *
     * @return empty if the directory is missing
     * @throws IOException also if it is a link whose target is missing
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

    /** Deletes the {@link #contents} with all that is below them. Follows no link among them, and syncs nothing. */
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
     * Renames a directory to {@code target}; of a link or a mount point, only the contents are {@linkplain #moveContents
     * moved}. The caller syncs the parents of both.
     *
     * @param target must not exist
     * @param suffix as for {@link #moveContents}
     */
    public static void setAside(Disk disk, Path directory, Path target, String suffix) throws IOException {
        boolean link = disk.attributes(directory).kind() == Disk.Attributes.Kind.OTHER;
        if (link || !tryRename(disk, directory, target)) {
            moveContents(disk, directory, target, suffix);
        }
    }

    /**
     * Moves the {@link #contents} of a directory into a new one, {@code target}. If that is on another file system, they
     * stay in a subdirectory with the directory's name and a suffix, which is logged. May be repeated after a crash. The
     * caller syncs the parent of {@code target}.
     *
     * @param target must not exist
     * @param suffix {@code .left-N} or {@code .wiped-N}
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

    /** Renames, unless the system refuses: it does so for a mount point, and between file systems. */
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
