package dev.coracle.lab.torture;

import dev.coracle.lab.torture.ExternalCommandRunner.ShellException;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A child process that reads commands from its standard input and writes reports to its standard output, one per line.
 * It exits when its input is closed, and therefore also when this process is killed.
 */
final class ChildProcess {
    private final String name;
    private final List<String> command;
    private final Path log;
    private final Consumer<String> onReport;
    /** The running process, or null while it is not supposed to run. The shutdown hook also reads this field. */
    private volatile @Nullable Process process;

    private volatile CompletableFuture<?> reading = CompletableFuture.completedFuture(true);

    /**
     * Creates the child without starting it. Its log file is in {@code folder}. A dedicated thread passes each report
     * to {@code onReport}.
     */
    ChildProcess(String name, List<String> command, Path folder, Consumer<String> onReport) {
        this.name = name;
        this.command = List.copyOf(command);
        this.log = folder.resolve(name + ".log");
        this.onReport = onReport;
    }

    String name() {
        return name;
    }

    /** Starts or restarts the child process. */
    void start() throws IOException {
        Process started = new ProcessBuilder(command)
                .redirectError(ProcessBuilder.Redirect.appendTo(log.toFile()))
                .start();
        process = started;
        reading = CompletableFuture.runAsync(() -> read(started), task -> new Thread(task, name).start());
    }

    private void read(Process started) {
        try (BufferedReader reports = started.inputReader()) {
            reports.lines().forEach(onReport);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Throws if the child process has exited without being killed. */
    void requireAlive() throws IOException {
        Process current = process;
        if (current != null && !current.isAlive()) {
            throw new IOException(name + " has ended by itself with status " + current.exitValue() + "; see " + log);
        }
    }

    void tell(String order) throws IOException {
        requireAlive();
        Writer input = running().outputWriter();
        input.write(order + "\n");
        input.flush();
    }

    /** Suspends the child process with SIGSTOP. */
    void pause() throws ShellException, InterruptedException {
        ExternalCommandRunner.signal("STOP", running().pid());
    }

    /** Resumes the child process with SIGCONT. */
    void resume() throws ShellException, InterruptedException {
        ExternalCommandRunner.signal("CONT", running().pid());
    }

    private Process running() {
        return Objects.requireNonNull(process, name);
    }

    /** Kills the child process with SIGKILL, and waits for it to exit. */
    void kill() {
        Process current = process;
        process = null;
        if (current != null) {
            // Use the handle, because Process.destroyForcibly would close the pipe and lose the last reports.
            current.toHandle().destroyForcibly();
            current.onExit().join();
        }
    }

    /** Waits until all reports of a killed process have been passed to the callback. */
    void awaitReports() {
        reading.join();
    }
}
