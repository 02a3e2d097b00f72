package dev.coracle.junit;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A temporary directory for test data, which is created on first use and deleted by {@link #close}. */
final class TemporaryDirectory implements AutoCloseable {
    private @Nullable Path root;
    private int names;

    /** Returns an unused path inside this directory. */
    synchronized Path newName() throws IOException {
        if (root == null) {
            root = Files.createTempDirectory("coracle-junit-");
        }
        return root.resolve(String.valueOf(names++));
    }

    /** Creates an empty directory inside this directory. */
    Path newDirectory() {
        try {
            return Files.createDirectory(newName());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public synchronized void close() {
        if (root == null) {
            return;
        }
        try (Stream<Path> paths = Files.walk(root)) {
            root = null;
            for (Path path : paths.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(path);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
