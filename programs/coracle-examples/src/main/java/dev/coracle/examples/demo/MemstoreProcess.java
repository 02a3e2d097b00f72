package dev.coracle.examples.demo;

import dev.coracle.node.Disk;
import dev.coracle.node.DiskFile;
import dev.coracle.node.FileDisk;
import dev.coracle.server.MemstoreCommand;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Runs a memstore member in a child process, on two free ports. The child's standard input is a pipe from this process.
 * The child exits when that pipe closes, so it does not outlive this process.
 */
public final class MemstoreProcess {
    private static final int TAIL_LINES = 8;
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(5);

    private final int number;
    private final Path directory;
    private final Path log;
    private final List<String> launch;
    private String raftAddress = "";
    private String webAddress = "";
    /** The child process. Set by the main thread; other threads may kill it. */
    private volatile @Nullable Process process;

    /**
     * Creates a process that is not started yet.
     *
     * @param number the member's number, for display
     * @param directory the member's data directory
     * @param log the file to which the process's output is appended
     * @param launch the command line to which {@code memstore} and its options are appended
     */
    public MemstoreProcess(int number, Path directory, Path log, List<String> launch) {
        this.number = number;
        this.directory = directory;
        this.log = log;
        this.launch = List.copyOf(launch);
    }

    /** Returns the member's number, for display. */
    public int number() {
        return number;
    }

    /** Returns the address at which the other members reach this member. */
    public String raftAddress() {
        return raftAddress;
    }

    /** Returns the base URL of the member's web API. */
    public String url() {
        return "http://" + webAddress;
    }

    /** Returns the file that receives the process's output. */
    public Path log() {
        return log;
    }

    /** Sets the Raft and web addresses for the next start. */
    public void listenAt(String raft, String web) {
        raftAddress = raft;
        webAddress = web;
    }

    /** Picks two free ports. Another process may take one before this member binds it; see {@link #lostItsAddress}. */
    public void pickPorts() throws IOException {
        InetAddress loopback = InetAddress.getByAddress(new byte[] {127, 0, 0, 1});
        // Open both sockets at the same time, so that the operating system cannot assign the same port twice.
        try (ServerSocket raft = new ServerSocket(0, 1, loopback);
                ServerSocket web = new ServerSocket(0, 1, loopback)) {
            listenAt("127.0.0.1:" + raft.getLocalPort(), "127.0.0.1:" + web.getLocalPort());
        }
    }

    /**
     * Starts or restarts the process.
     *
     * @param options the {@code memstore} options other than the addresses and the data directory
     */
    public void start(List<String> options) throws IOException {
        List<String> command = new ArrayList<>(launch);
        command.addAll(arguments());
        command.add("--exit-with-parent");
        command.addAll(options);
        ProcessBuilder builder = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()));
        // Do not pass on CORACLE_* environment variables other than CORACLE_LOG. They set options that are meant for
        // the user's own clusters.
        builder.environment().keySet().removeIf(name -> name.startsWith("CORACLE_") && !name.equals("CORACLE_LOG"));
        process = builder.start();
    }

    /** Returns the arguments of {@code coracle} that restart this member. */
    List<String> arguments() {
        return List.of(
                "memstore",
                "--raft-addr",
                raftAddress,
                "--web-server",
                webAddress,
                "--data-dir",
                directory.toAbsolutePath().toString());
    }

    /** Checks whether the process is alive, which includes being suspended by SIGSTOP. */
    public boolean isAlive() {
        return process != null && process.isAlive();
    }

    /** Checks whether any process runs this member, including one that the user has started. */
    boolean isDirectoryInUse() throws IOException {
        try (DiskFile lock = new FileDisk().open(directory.resolve("lock"), Disk.Mode.WRITE)) {
            return !lock.tryLock();
        } catch (Disk.LockedException | NoSuchFileException e) {
            return e instanceof Disk.LockedException;
        }
    }

    /** Returns the process ID of the current or most recent run. */
    public long pid() {
        return started().pid();
    }

    /** Returns the exit status, which is 128 plus the signal's number if the process was killed. */
    public int exitStatus() {
        return started().exitValue();
    }

    private Process started() {
        return Objects.requireNonNull(process, "not started yet");
    }

    /** Checks whether the process exited because one of its ports was in use. */
    public boolean lostItsAddress() {
        return !isAlive() && tail().contains(MemstoreCommand.CANNOT_LISTEN);
    }

    /** Kills the process with SIGKILL, which simulates a crash. */
    public void kill() {
        if (process != null) {
            process.destroyForcibly();
        }
    }

    /** Asks the process to shut down. */
    public void stop() {
        if (process != null) {
            process.destroy();
        }
    }

    /** Waits for the process to exit, and kills it after a timeout. */
    public void awaitEnd() {
        if (process == null) {
            return;
        }
        try {
            if (!process.waitFor(STOP_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)) {
                process.destroyForcibly().waitFor(STOP_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
            }
        } catch (InterruptedException e) {
            // The wait was interrupted, so kill the process immediately.
            process.destroyForcibly();
            Thread.currentThread().interrupt();
        }
    }

    /** Returns the last lines of the process's output. */
    public String tail() {
        try {
            List<String> lines = Files.exists(log)
                    ? new String(Files.readAllBytes(log), Charset.defaultCharset())
                            .lines()
                            .toList()
                    : List.of();
            return String.join("\n", lines.subList(Math.max(0, lines.size() - TAIL_LINES), lines.size()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
