package dev.coracle.race;

import dev.coracle.benchmarks.BenchmarkEnvironment;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Owns a benchmark's child processes and directories. It kills the processes and deletes the directories when it is
 * closed, or when the JVM shuts down.
 */
public final class BenchmarkProcessManager implements AutoCloseable {
    private static final String PREFIX = "coracle-race-";
    private static final Path SHARED_MEMORY = Path.of("/dev/shm");

    private final Path parent;
    private final Thread atExit = new Thread(this::end, "race-end");
    private final List<Process> running = new ArrayList<>();
    private final List<Path> folders = new ArrayList<>();
    private boolean ended;

    /**
     * Creates an instance that makes its directories under {@code parent}. The benchmark measures the file system that
     * contains {@code parent}.
     */
    public BenchmarkProcessManager(Path parent) {
        this.parent = parent;
        Runtime.getRuntime().addShutdownHook(atExit);
    }

    /** Creates the directories for a new cluster, and picks free ports for its nodes. */
    public synchronized BenchmarkClusterConfig newSite(ClusterTimeoutSettings timeouts, AeronIdleStrategy aeronIdle)
            throws IOException, BenchmarkFailedException {
        requireNotEnded();
        return new BenchmarkClusterConfig(
                FreePortFinder.find(BenchmarkNode.COUNT * BenchmarkClusterConfig.PORTS_PER_NODE),
                newFolder(parent),
                newFolder(Files.isWritable(SHARED_MEMORY) ? SHARED_MEMORY : parent),
                timeouts,
                aeronIdle);
    }

    /** Creates a temporary directory for nodes that run in this process. */
    public synchronized Path newDirectory() throws IOException {
        return newFolder(parent);
    }

    private Path newFolder(Path where) throws IOException {
        Path folder = Files.createTempDirectory(where, PREFIX).toAbsolutePath();
        folders.add(folder);
        return folder;
    }

    /** Starts a process. */
    public synchronized BenchmarkProcess start(List<String> command) throws IOException, BenchmarkFailedException {
        requireNotEnded();
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        running.add(process);
        return new BenchmarkProcess(process);
    }

    private void requireNotEnded() throws BenchmarkFailedException {
        if (ended) {
            throw new BenchmarkFailedException("the race was ended");
        }
    }

    /** Ends the processes of a cluster, and deletes its folders. */
    public synchronized void discard(List<Process> processes, BenchmarkClusterConfig site) {
        remove(processes, List.of(site.folder(), site.memory()));
    }

    private void remove(List<Process> processes, List<Path> paths) {
        processes.forEach(Process::destroyForcibly);
        processes.forEach(process -> process.onExit().join());
        running.removeAll(processes);
        for (Path path : paths) {
            if (folders.remove(path)) {
                BenchmarkEnvironment.delete(path);
            }
        }
    }

    /** Checks whether the benchmark has been closed or aborted, so that no more processes can start. */
    synchronized boolean isEnded() {
        return ended;
    }

    private synchronized void end() {
        ended = true;
        remove(List.copyOf(running), List.copyOf(folders));
    }

    @Override
    public void close() {
        end();
        try {
            Runtime.getRuntime().removeShutdownHook(atExit);
        } catch (IllegalStateException e) {
            // The JVM is already shutting down, so the hook cannot be removed. It has nothing left to do.
        }
    }
}
