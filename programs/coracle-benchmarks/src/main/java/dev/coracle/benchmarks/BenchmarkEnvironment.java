package dev.coracle.benchmarks;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Owns the directory and the nodes of one benchmark run. Closing this object stops the nodes and deletes the directory.
 * If the JVM shuts down first, a shutdown hook stops the nodes. The run then fails, and closes this object.
 */
public final class BenchmarkEnvironment implements AutoCloseable {
    private static final int CLOSE_SECONDS = 20;

    private final Path directory;
    private final LocalCluster cluster = new LocalCluster();
    private final CountDownLatch closed = new CountDownLatch(1);
    private final Thread atExit = new Thread(this::interrupt, "coracle-bench-end");
    private volatile boolean interrupted;

    /**
     * Creates a benchmark environment that owns {@code directory}, and deletes it with all its contents when closed.
     */
    BenchmarkEnvironment(Path directory) {
        this.directory = directory;
        Runtime.getRuntime().addShutdownHook(atExit);
    }

    Path directory() {
        return directory;
    }

    LocalCluster cluster() {
        return cluster;
    }

    /** Checks whether the JVM has begun to shut down, for example after Ctrl-C. */
    boolean isInterrupted() {
        return interrupted;
    }

    private void interrupt() {
        interrupted = true;
        cluster.close();
        try {
            closed.await(CLOSE_SECONDS, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public void close() {
        cluster.close();
        try {
            delete(directory);
        } finally {
            closed.countDown();
            if (!interrupted) {
                forgetExit();
            }
        }
    }

    private void forgetExit() {
        try {
            Runtime.getRuntime().removeShutdownHook(atExit);
        } catch (IllegalStateException e) {
            // The shutdown hook cannot be removed, because the JVM is already shutting down. That is harmless.
            interrupted = true;
        }
    }

    /** Deletes a directory recursively. */
    public static void delete(Path directory) {
        try {
            List<Path> paths;
            try (Stream<Path> found = Files.walk(directory)) {
                paths = new ArrayList<>(found.toList());
            }
            // The walk lists parents before their children, so reverse the order for deletion.
            Collections.reverse(paths);
            for (Path path : paths) {
                Files.delete(path);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(directory + " cannot be deleted: " + e.getMessage(), e);
        }
    }
}
