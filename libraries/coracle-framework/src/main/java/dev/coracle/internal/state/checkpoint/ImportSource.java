package dev.coracle.internal.state.checkpoint;

import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.FileVisitOption;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The existing data that an import reads. It is either a directory, or a file together with the files whose names extend
 * its name with a hyphen, such as SQLite's {@code -wal}.
 */
public final class ImportSource {
    private static final Path OWN_OPEN_FILES = Path.of("/proc/self/fd");

    private final Path path;

    /** The size and the modification time of each file, by its real path. */
    private final SortedMap<Path, List<Object>> versions;

    /** Examines a source, and throws if it is missing, empty or in use. */
    public ImportSource(Path source) throws IOException {
        if (!Files.exists(source)) {
            throw new IOException("it does not exist");
        }
        path = source.toRealPath();
        for (Path above = path; above != null; above = above.getParent()) {
            if (above.endsWith(StateMachineWorkingDirectory.NAME)
                    && Files.exists(above.resolveSibling(StateMachineWorkingDirectory.MARKER))) {
                throw new IOException("it belongs to a member, and may lack the latest commands. Back that member up");
            }
        }
        versions = readVersions();
        if (versions.isEmpty()) {
            throw new IOException("it has no files");
        }
        requireClosed();
    }

    public Path path() {
        return path;
    }

    private SortedMap<Path, List<Object>> readVersions() throws IOException {
        SortedMap<Path, List<Object>> found = new TreeMap<>();
        for (Path file : Files.isDirectory(path) ? filesIn(path) : fileAndCompanions()) {
            found.put(file.toRealPath(), List.of(Files.size(file), Files.getLastModifiedTime(file)));
        }
        return found;
    }

    private List<Path> fileAndCompanions() throws IOException {
        try (Stream<Path> siblings = Files.list(Objects.requireNonNull(path.getParent()))) {
            return siblings.filter(file -> (file + "-").startsWith(path + "-") && Files.isRegularFile(file))
                    .toList();
        }
    }

    /** Lists everything but directories. A broken link is included, so that reading it fails. */
    private static List<Path> filesIn(Path directory) throws IOException {
        try (Stream<Path> all = Files.walk(directory, FileVisitOption.FOLLOW_LINKS)) {
            return all.filter(file -> !Files.isDirectory(file)).toList();
        }
    }

    private void requireClosed() throws IOException {
        // A lock does not exclude its own process, and closing any channel to the file would even release it.
        if (Files.isDirectory(OWN_OPEN_FILES)) {
            try (Stream<Path> descriptors = Files.list(OWN_OPEN_FILES)) {
                for (Path file : descriptors.map(ImportSource::targetOf).toList()) {
                    requireUnused(file, !versions.containsKey(file));
                }
            }
        }
        for (Path file : versions.keySet()) {
            if (!Files.isRegularFile(file)) {
                throw new IOException(file + " is not a regular file");
            }
            // Only an exclusive lock conflicts with SQLite's shared one, and it needs a writable channel.
            boolean exclusive = Files.isWritable(file);
            try (FileChannel channel = FileChannel.open(file, exclusive ? WRITE : READ)) {
                requireUnused(file, channel.tryLock(0, Long.MAX_VALUE, !exclusive) != null);
            } catch (OverlappingFileLockException e) {
                requireUnused(file, false);
            }
        }
    }

    private static Path targetOf(Path descriptor) {
        try {
            return Files.readSymbolicLink(descriptor);
        } catch (IOException closedMeanwhile) {
            return descriptor;
        }
    }

    private static void requireUnused(Path file, boolean isUnused) throws IOException {
        if (!isUnused) {
            throw new IOException(file + " is still open. Close the database first");
        }
    }

    /** Throws if a file has been added, removed or modified since this source was examined. */
    public void requireUnchanged() throws IOException {
        if (!versions.equals(readVersions())) {
            throw new IOException("it has changed during the import. Stop the program that writes to it");
        }
    }

    /** Copies the files of a directory into an empty one. The copies are writable. */
    public static void copy(Path source, Path target) throws IOException {
        if (!Files.isDirectory(source)) {
            throw new IOException("the state machine expects a directory, unless it overrides copyForImport");
        }
        for (Path file : filesIn(source)) {
            Path copy = target.resolve(source.relativize(file));
            Files.createDirectories(Objects.requireNonNull(copy.getParent()));
            try (InputStream in = Files.newInputStream(file)) {
                Files.copy(in, copy);
            }
        }
    }
}
